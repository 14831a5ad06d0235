package client

import (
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
	// inDoubt: a copy of an earlier write may still reach a controller, and undo a later write.
	inDoubt bool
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
		if a.exempt(judge.MetadataChanged, now == nil || n.Broker != process || now.Offset() != offset) {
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
		if img := steady(); err == nil && img != nil {
			compare(resp, img)
		}
		a.next()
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
}

// send sends the request, and takes the next step. It calls compare if one controller was active
// all the time, and if that holds for all earlier writes too. The broker may have forwarded the
// request twice.
func (w metadataWrite[T]) send(a *administrator, n *cluster.Node) {
	active, began := a.all.cluster.Controller(), a.Loop.Now()
	if active == nil || !n.Up() {
		a.next()
		return
	}
	controller := active.Broker.Controller()
	epoch, before := controller.Epoch(), w.read(controller.Image())
	a.Send(n.ID, w.req, a.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		isSteady := a.all.cluster.Controller() == active && active.Broker.Controller() == controller &&
			controller.Epoch() == epoch && a.Loop.Now().Sub(began) < promptWrite
		a.inDoubt = a.inDoubt || err != nil || !isSteady || isTransient(w.code(resp))
		if !a.exempt(judge.WriteInDoubt, a.inDoubt) {
			w.compare(resp, before, w.read(controller.Image()))
		}
		a.next()
	}), false)
}

func isTransient(code int16) bool {
	err := kerr.ErrorForCode(code)
	return err == kerr.UnknownServerError || kerr.IsRetriable(err)
}
