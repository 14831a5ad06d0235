package client

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ProberHost and ProberNode are the prober's name and its node in the virtual world.
const (
	ProberHost = "prober"
	ProberNode = StewardNode - 1
)

const (
	probePause  = 40 * time.Millisecond  // at most, between two rounds
	listPause   = 150 * time.Millisecond // between two lists of groups
	readyRounds = 10                     // of a probe after its node is ready and has caught up
)

// prober queries each node that restarts, on the broker and the controller listener, from its first
// moment until it is ready. Checker I24 gets the responses.
type prober struct {
	*Client
	topics map[string][16]byte // as last seen in any node's metadata
	active bool
}

// probe is the queries to one listener of one incarnation.
type probe struct {
	*prober
	node         *cluster.Node
	incarnation  int
	began        scheduler.Instant
	link         *Link
	toController bool // the link leads to the controller listener
	start        *check.Start
	roundsLeft   int
}

func newProber(a *Clients) *prober {
	c := newClient(a, ProberHost, ProberNode)
	c.asking = true // it needs no metadata of its own
	return &prober{Client: c}
}

func (p *prober) start() {
	p.active = true
	p.remember()
	if len(p.all.schedule.Options.Groups) > 0 {
		p.Loop.After(listPause, p.listGroups)
	}
}

// listGroups queries a group coordinator all the time, because a coordinator also loads when it
// takes over from a broker that failed.
func (p *prober) listGroups() {
	if !p.active {
		return
	}
	again := func() { p.Loop.After(listPause, p.listGroups) }
	o := &p.all.schedule.Options
	n := p.all.cluster.Leader(o.OffsetsPartition(p.rand.IntN(len(o.Groups))))
	if n == nil {
		again()
		return
	}
	x := &probe{prober: p, node: n, incarnation: n.Incarnation, start: check.NewStart(n.ID, nil)}
	q := x.groupList()
	p.Send(n.ID, q.req, p.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		if err == nil && x.isCurrent() && p.all.state != nil {
			p.all.checks.Compare(judge.I24)
			q.check(resp)
		}
		again()
	}), false)
}

func (p *prober) remember() {
	if img := p.all.cluster.NewestImage(); img != nil && img.Offset() > 0 {
		p.topics = check.TopicIDs(img)
	}
}

// Restarted tells the clients that a node starts again.
func (a *Clients) Restarted(id int32) {
	p := a.prober
	if p == nil || !p.active {
		return
	}
	p.remember()
	n := a.cluster.ByID(id)
	if n.IsBroker() {
		p.begin(n, false)
	}
	if n.IsController() && a.schedule.Options.Cluster.Login == 0 { // the prober has no password
		p.begin(n, true)
	}
}

func (p *prober) begin(n *cluster.Node, toController bool) {
	x := &probe{
		prober: p, node: n, incarnation: n.Incarnation, began: p.all.world.Now(),
		link: &Link{Client: p.Client, Broker: n.ID}, toController: toController,
		start: check.NewStart(n.ID, p.topics), roundsLeft: readyRounds,
	}
	if toController {
		x.link.Broker += cluster.ControllerDoor
	}
	p.Loop.After(0, x.round)
}

// isCurrent reports whether the probed incarnation still runs.
func (x *probe) isCurrent() bool {
	return x.node.Up() && x.node.Incarnation == x.incarnation && x.node.Failed == nil
}

// round sends all queries at once, and starts the next round when each has ended.
func (x *probe) round() {
	if !x.active || !x.isCurrent() || x.roundsLeft == 0 {
		x.link.hangUp()
		return
	}
	if x.node.Ready && x.node.Broker.Raft().IsCaughtUp() {
		x.roundsLeft--
	}
	if x.link.conn == nil {
		x.link.hangUp() // dial at once, without the backoff of ordinary clients
	}
	queries := x.queries()
	open := len(queries)
	for _, q := range queries {
		x.SendOn(x.link, q.req, x.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
			if err == nil && x.isCurrent() && x.all.state != nil {
				q.check(resp)
				x.report(x.start.Check(x.all.cluster.Image(x.node.ID), x.all.world.Now()))
			}
			if open--; open == 0 {
				x.Loop.After(x.pause(), x.round)
			}
		}), false)
	}
}

// pause is short at first, because a node with a fast disk starts within milliseconds.
func (x *probe) pause() time.Duration {
	return min(x.all.world.Now().Sub(x.began)/8+time.Millisecond, probePause)
}

// report ends the run if v is not nil.
func (x *probe) report(v *check.Violation) {
	if v != nil {
		x.all.Report(*v)
	}
}
