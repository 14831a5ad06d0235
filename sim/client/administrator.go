package client

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// firstAdministratorNode is the first of the nodes that the admin clients take in the virtual world.
const firstAdministratorNode = 650

// administrator is what the clients of schedule.AdminOptions share. Each takes one step at a time.
type administrator struct {
	*Client
	checker judge.ID      // of all its comparisons
	promise string        // that a wrong result breaks
	pause   time.Duration // mean time between two steps
	step    func()        // ends in a call of next
	stopped bool
	// late has the effects of the writes of which a copy may still reach a controller.
	late []any
}

// addAdministrators makes the admin clients that the schedule has.
func (a *Clients) addAdministrators() {
	o := &a.schedule.Options
	for i, x := range []struct {
		name    string
		checker judge.ID
		promise string
		pause   time.Duration
		steps   func(*administrator) func()
	}{
		{"record-deleter", judge.I35, "P3", o.Cluster.Admin.DeleteRecords, newRecordDeleter},
		{"acl-admin", judge.I36, "P10", o.Cluster.Admin.ACLs, newACLAdmin},
		{"scram-admin", judge.I36, "P10", o.Cluster.Admin.Credentials, newScramAdmin},
		{"feature-admin", judge.I37, "P4", o.Cluster.Admin.Features, newFeatureAdmin},
		{"config-admin", judge.I37, "P4", o.Cluster.Admin.Configs, newConfigAdmin},
	} {
		if x.pause > 0 && len(o.Topics) > 0 {
			c := newClient(a, x.name, firstAdministratorNode+int32(i))
			c.asking = true // it looks up leaders in the cluster, and needs no metadata
			admin := &administrator{Client: c, checker: x.checker, promise: x.promise, pause: x.pause}
			admin.step = x.steps(admin)
			a.administrators = append(a.administrators, admin)
		}
	}
}

// next takes another step after a pause.
func (a *administrator) next() {
	a.Loop.After(1+time.Duration(a.rand.Int64N(2*int64(a.pause))), func() {
		if !a.stopped {
			a.step()
		}
	})
}

func draw[T any](a *administrator, values ...T) T { return values[a.rand.IntN(len(values))] }

// readyBroker draws a broker, and prefers one that serves clients.
func (a *administrator) readyBroker() (n *cluster.Node) {
	for range 4 {
		if n = a.all.cluster.ByID(a.AnyBroker()); n.Up() && n.Ready {
			break
		}
	}
	return n
}

// report counts a comparison, and reports its result unless that is empty.
func (a *administrator) report(broker int32, wrong string) {
	if c := a.all.checks.Compare(a.checker); wrong != "" {
		c.Fail(a.promise, a.answeredBy(broker), "%s", wrong)
	}
}

func (a *administrator) exempt(x judge.Waiver, applies bool) bool {
	return a.all.checks.Waives(a.checker, x, applies)
}

// steadyImage returns a function that returns the node's metadata if that has not changed since
// this call, and nil otherwise. A response from that time follows from exactly this metadata.
func (a *administrator) steadyImage(n *cluster.Node) func() *metadata.Image {
	img := n.Cluster.Image(n.ID)
	if img == nil || !n.Ready {
		return func() *metadata.Image { return nil }
	}
	process, offset := n.Broker, img.Offset()
	return func() *metadata.Image {
		now := n.Cluster.Image(n.ID)
		if now == nil || a.exempt(judge.MetadataChanged, n.Broker != process || now.Offset() != offset) {
			return nil
		}
		return now
	}
}

// query sends a request that changes no metadata, and takes the next step. It calls compare if the
// broker has responded, and has had the same metadata all the time.
func (a *administrator) query(
	from *Client, n *cluster.Node, req kmsg.Request, compare func(kmsg.Response, *metadata.Image),
) {
	steady := a.steadyImage(n)
	from.Send(n.ID, req, a.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		defer a.next()
		if err != nil {
			return
		}
		if img := steady(); img != nil {
			compare(resp, img)
		}
	}), false)
}

// promptWrite is shorter than any timeout after which a broker forwards a request again.
const promptWrite = 500 * time.Millisecond

// metadataWrite is a request that the active controller handles. T is a copy of the metadata that
// the request is about.
type metadataWrite[T any] struct {
	req     kmsg.Request
	code    func(kmsg.Response) int16
	read    func(*metadata.Image) T
	compare func(resp kmsg.Response, before, after T)
	// effects say what a copy of the request does if it arrives late.
	effects []any
}

// send sends the request, and takes the next step. It calls compare if the response has a result,
// and came from the only active controller, so soon that the broker has forwarded it only once.
func (w metadataWrite[T]) send(a *administrator, n *cluster.Node) {
	active, began := a.all.cluster.Controller(), a.Loop.Now()
	if active == nil || !n.Up() {
		a.next()
		return
	}
	controller := active.Broker.Controller()
	epoch, before := controller.Epoch(), w.read(controller.Image())
	written := controller.Image().Offset()
	isAlone := !slices.ContainsFunc(a.all.cluster.Controllers(), func(other *cluster.Node) bool {
		return other != active && a.all.cluster.ControllerImage(other.ID) != nil
	})
	a.Send(n.ID, w.req, a.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		defer a.next()
		now := a.all.cluster.Controller()
		hasResult := err == nil && !isTransient(w.code(resp))
		isSame := isAlone && now == active && now.Broker.Controller() == controller &&
			controller.Epoch() == epoch
		if isSame && hasResult && w.code(resp) == 0 {
			a.all.controller.Accepted(kmsg.NameForKey(w.req.Key()), n.ID, written, a.all.world.Now())
		}
		isSteady := isSame && a.Loop.Now().Sub(began) < promptWrite
		if !hasResult || !isSteady {
			a.late = append(a.late, w.effects...)
		}
		if hasResult && now != nil && !a.exempt(judge.WriteInDoubt, !isSteady) {
			w.compare(resp, before, w.read(now.Broker.Controller().Image()))
		}
	}), false)
}

// isLateEffect reports whether a late copy of an earlier write explains a difference. If so, the
// caller accepts that difference.
func isLateEffect[E any](a *administrator, explains func(E) bool) bool {
	return a.exempt(judge.WriteInDoubt, slices.ContainsFunc(a.late, func(effect any) bool {
		e, ok := effect.(E)
		return ok && explains(e)
	}))
}

func isTransient(code int16) bool {
	err := kerr.ErrorForCode(code)
	return err == kerr.UnknownServerError || kerr.IsRetriable(err)
}
