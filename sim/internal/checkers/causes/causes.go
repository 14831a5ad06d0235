// Package causes confirms the cause of what a node does on its own, and of its negative responses.
// It compares them with the model of the logs, the requests that the node has received, and its
// configuration, also during faults.
//
// table_test.go names the checker that confirms the cause of each kind of event.
package causes

import (
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Setting is the run that a Checker watches.
type Setting struct {
	Ledger   *judge.Ledger
	Cluster  *cluster.Cluster
	Chaos    *fault.Chaos
	Model    *logmodel.Cluster
	IsForked func() bool // the model no longer follows the run
}

// Checker has the package's rules for one run.
type Checker struct {
	Setting
	processes map[int32]*process
}

// process is what the checker knows of one incarnation of a node.
type process struct {
	*Checker
	*cluster.Node
	voter voter
	term  *term // nil until its controller is active
}

// New starts the checker.
func New(s Setting) *Checker {
	c := &Checker{Setting: s, processes: map[int32]*process{}}
	s.Cluster.AuditCall = c.onCall
	s.Model.On.Event.Add(c.onEvent)
	return c
}

func (c *Checker) now() scheduler.Instant { return c.Cluster.World.Now() }

// onEvent runs before the model takes an event.
func (c *Checker) onEvent(n *logmodel.Node, e *event.Event) {
	if e.Kind == event.NodeStarting {
		c.processes[n.ID] = &process{Checker: c, Node: c.Cluster.ByID(n.ID)}
	}
	switch p := c.processes[n.ID]; {
	case p == nil || !p.Up():
	case e.Partition == event.MetadataPartition:
		p.onQuorumEvent(c.Model.Replica(n, c.Model.Metadata), e)
	default:
		p.onControllerEvent(e)
	}
}

func (c *Checker) onCall(n *cluster.Node, request, response any, arrived scheduler.Instant) {
	p, req := c.processes[n.ID], request.(*wire.Request)
	if p == nil || !p.Up() || c.IsForked() {
		return
	}
	switch resp := response.(type) {
	case nil:
		p.onControllerRequest(req.Body)
	case *kmsg.VoteResponse:
		p.onVote(req.Body.(*kmsg.VoteRequest), resp)
	case *kmsg.EndQuorumEpochResponse:
		p.voter.heard = 0
	case *kmsg.FetchSnapshotResponse:
		p.onSnapshotFetched(req.Body.(*kmsg.FetchSnapshotRequest), resp, arrived)
	case *wire.FetchResponse:
		p.onMetadataFetched(req.Body.(*kmsg.FetchRequest), resp, arrived)
	}
}

// expect counts a comparison, and reports the process's act if it has no cause.
func (p *process) expect(id judge.ID, hasCause bool, format string, args ...any) {
	if check := p.Ledger.Compare(id); !hasCause {
		promises := strings.Fields(judge.Rows()[id].Promises)
		promise := promises[len(promises)-1]
		if slices.Contains(promises, "P3") {
			promise = "P3"
		}
		check.Fail(promise, "no cause was found at "+judge.Seconds(p.now()), "node %d "+format,
			append([]any{p.ID}, args...)...)
	}
}

// hasHad reports whether the run has had a fault with one of some traits.
func (c *Checker) hasHad(traits schedule.Trait) bool {
	return slices.ContainsFunc(c.Chaos.Active, func(k *fault.Strike) bool {
		return k.Fault.Kind.Has(traits)
	})
}
