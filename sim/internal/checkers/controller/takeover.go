package controller

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Takeover is I46. Some rules of the active controller rest on timers and lists that are not in
// the metadata log, so each new controller has to set them up again:
//
//   - It returns a partition to its preferred replica within the interval for that.
//   - It removes an expired delegation token within the interval for that.
//   - With fast fail-over, a broker that its predecessor fenced may be alive until its session
//     would have ended. Until then it fences no broker of another rack early, and elects no unclean
//     leader for that broker's partitions. A12 checks the same for a controller's own fences.
//
// A1 checks the sessions that a new controller starts, and A3 its elections.
type Takeover struct {
	ledger *judge.Ledger
	nodes  Nodes
	// hasForcedElections: an operator may ask for an unclean election at any time.
	hasForcedElections bool
	processes          map[int32]*process // by node
}

// Nodes are the nodes of a cluster.
type Nodes interface {
	Images
	Rules(node int32) Rules
	Clock(node int32) Clock
}

// Rules are a controller's configuration. An interval of 0 turns its task off.
type Rules struct {
	Session, LeaderRebalance, TokenSweep time.Duration
	FastFailover, KafkaElections         bool
}

// Clock is a reading of a node's clocks.
type Clock struct {
	Now       scheduler.Instant // monotonic
	UnixMilli int64
	Sets      uint64 // how often the wall clock was set
}

// process is one incarnation of a node. Its times are by that node's monotonic clock.
type process struct {
	unfenced   map[int32]int64 // broker epochs in its committed metadata, by broker
	fences     []fence         // that it has seen commit
	rules      *Rules          // nil until rulesOf
	hasApplied bool            // metadata, since the last call of noteFences

	// Of the epoch in which it is the active controller.
	isActive  bool
	cause     string  // says when it took over
	inherited []fence // those from before the epoch
	held      []int32 // brokers that were half alive: A15 forbids their early return as leaders
	looked    scheduler.Instant
	chores    map[chore]*wait
}

type fence struct {
	broker int32
	epoch  int64
	until  scheduler.Instant // when the broker's session ends at the latest
}

// NewTakeover starts the checker.
func NewTakeover(l *judge.Ledger, nodes Nodes, hasForcedElections bool) *Takeover {
	return &Takeover{
		ledger: l, nodes: nodes, hasForcedElections: hasForcedElections,
		processes: map[int32]*process{},
	}
}

// Observe takes an event of a node.
func (t *Takeover) Observe(node int32, e *event.Event, now scheduler.Instant) {
	switch e.Kind {
	case event.NodeStarting:
		delete(t.processes, node)
	case event.MetadataApplied:
		t.process(node).hasApplied = true
	case event.ControllerActive:
		p := t.process(node)
		t.noteFences(node, p)
		p.isActive, p.inherited, p.chores = true, slices.Clone(p.fences), nil
		p.held = nil
		p.cause = fmt.Sprintf("controller %d took over at %s", node, judge.Seconds(now))
	case event.DemotionEnded, event.NodeCutOff:
		t.process(node).held = append(t.process(node).held, e.Peer)
	case event.ControllerResigned:
		t.process(node).isActive = false
	case event.BrokerFencedEarly:
		img := t.nodes.ControllerImage(node)
		t.checkFences(node, fmt.Sprintf("fenced broker %d early", e.Peer),
			func(broker int32) bool { return !inspect.ShareRack(img, broker, e.Peer) })
	case event.UncleanElection:
		// With a note the election did not depend on unclean.leader.election.enable.
		p := t.nodes.ControllerImage(node).Partition(e.Partition)
		if e.Note == "" && p.Leader == e.Peer && !t.hasForcedElections &&
			!t.nodes.Rules(node).KafkaElections {
			t.checkFences(node, fmt.Sprintf("elected broker %d uncleanly to lead %s", e.Peer,
				e.Partition), p.HasReplica)
		}
	}
}

// AfterTurn looks at a node that has had a turn.
func (t *Takeover) AfterTurn(node int32) {
	if p := t.processes[node]; p != nil {
		t.noteFences(node, p)
		t.checkChores(node, p)
	}
}

func (t *Takeover) process(node int32) *process {
	if t.processes[node] == nil {
		t.processes[node] = &process{unfenced: map[int32]int64{}}
	}
	return t.processes[node]
}

// rulesOf reads a process's static configuration once.
func (t *Takeover) rulesOf(node int32, p *process) *Rules {
	if p.rules == nil {
		p.rules = new(t.nodes.Rules(node))
	}
	return p.rules
}

// noteFences finds the brokers that committed metadata has just fenced without a controlled
// shutdown, and forgets those that are back.
//
// It compares the images between a node's turns, not those after each batch. A node that replays
// its log or catches up may apply the unfencing and the fencing of a broker in one turn. That node
// has never known the broker as alive, and the log does not say how old the fence is.
func (t *Takeover) noteFences(node int32, p *process) {
	if !p.hasApplied {
		return
	}
	p.hasApplied = false
	img := t.nodes.Image(node)
	if img == nil || !t.rulesOf(node, p).FastFailover {
		return
	}
	until := t.nodes.Clock(node).Now.Add(p.rules.Session)
	img.Brokers(func(b *metadata.Broker) bool {
		epoch, wasUnfenced := p.unfenced[b.ID]
		delete(p.unfenced, b.ID)
		if !b.Fenced && !b.InControlledShutdown {
			isBack := func(f fence) bool { return f.broker == b.ID }
			p.unfenced[b.ID] = b.Epoch
			p.fences = slices.DeleteFunc(p.fences, isBack)
			p.inherited = slices.DeleteFunc(p.inherited, isBack)
		} else if wasUnfenced && !b.InControlledShutdown {
			p.fences = append(p.fences, fence{b.ID, epoch, until})
		}
		return true
	})
}

// checkFences checks a step that must wait while a broker that it concerns may be alive.
func (t *Takeover) checkFences(node int32, step string, concerns func(broker int32) bool) {
	p, img, now := t.process(node), t.nodes.ControllerImage(node), t.nodes.Clock(node).Now
	t.noteFences(node, p)
	c := t.ledger.Compare(judge.I46)
	for _, f := range p.inherited {
		b := img.Broker(f.broker)
		if now < f.until && b != nil && b.Fenced && b.Epoch == f.epoch && concerns(f.broker) {
			c.Fail("P9", p.cause, "controller %d %s, though its predecessor had fenced broker %d, "+
				"whose session may run for another %s", node, step, f.broker,
				f.until.Sub(now).Round(time.Millisecond))
			return
		}
	}
}
