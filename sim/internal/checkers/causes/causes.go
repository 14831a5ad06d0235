// Package causes confirms the cause of what a node does on its own, and of its negative responses.
// It compares them with the model of the logs, the requests that the node has received, and its
// configuration, also during faults.
//
// table_test.go names the checker that confirms the cause of each kind of event.
package causes

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/config"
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
	Ledger       *judge.Ledger
	Cluster      *cluster.Cluster
	Chaos        *fault.Chaos
	Model        *logmodel.Cluster
	HealthySince func(node int32) scheduler.Instant // and without a change of the faults
	IsForked     func() bool                        // the model no longer follows the run
	Margin       time.Duration                      // how long the effects of a fault may outlast it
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
	impaired scheduler.Instant // when it last reported a fault of its disks; 0: never
	isBroken bool              // one of those faults has lasting effects
	voter    voter
	term     *term // nil until its controller is active
	logs     map[*logmodel.Replica]*log
}

// New starts the checker.
func New(s Setting) *Checker {
	c := &Checker{Setting: s, processes: map[int32]*process{}}
	s.Cluster.CallAudits = append(s.Cluster.CallAudits, c.onCall)
	logmodel.Add(&s.Model.On.Event, c.onEvent)
	return c
}

func (c *Checker) now() scheduler.Instant { return c.Cluster.World.Now() }

// onEvent runs before the model takes an event.
func (c *Checker) onEvent(n *logmodel.Node, e *event.Event) {
	if e.Kind == event.NodeStarting {
		c.processes[n.ID] = &process{
			Checker: c, Node: c.Cluster.ByID(n.ID), logs: map[*logmodel.Replica]*log{},
		}
	}
	switch p := c.processes[n.ID]; {
	case p == nil || !p.Up():
	case e.Kind == event.BrokerImpaired && e.Note == "cut-off": // such a broker still serves
	case slices.Contains(impairments, e.Kind):
		p.impaired = c.now()
		p.isBroken = p.isBroken || e.Kind != event.DiskFull && e.Kind != event.BrokerImpaired
	case e.Kind == event.MetadataApplied:
		for r := range p.logs { // order: each is noted by itself
			p.noteAssignment(r)
		}
	case e.Partition == event.MetadataPartition:
		p.onQuorumEvent(c.Model.Replica(n, c.Model.Metadata), e)
	default:
		p.checkClock(e)
		p.onControllerEvent(e)
		p.onLogEvent(n, e)
	}
}

// checkClock (I14) requires a broker to be near the true time before it works on a log.
func (p *process) checkClock(e *event.Event) {
	works := e.Kind == event.BecameLeader || e.Kind == event.BecameFollower ||
		e.Kind == event.CleaningBegan
	if works && p.Config().MaxClockSkew() > 0 {
		used, _ := p.WallTime()
		p.expect(judge.I14, used == p.UnixMilli(), "works on %s by a clock that is wrong by %d ms",
			e.Partition, used-p.Cluster.World.UnixMilli())
	}
}

var impairments = []event.Kind{
	event.LogDirFailed, event.LogDirOffline, event.DiskFull, event.RecordsCorrupt,
	event.Uncleanable, event.BrokerImpaired,
}

// isImpaired reports whether a fault of the process's disks may still have effects. Another checker
// confirms their cause.
func (p *process) isImpaired() bool {
	return p.isBroken ||
		p.impaired > 0 && p.now().Sub(max(p.HealthySince(p.ID), p.impaired)) < p.Margin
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
	case *api.Fetched:
		p.onFetched(req.Body.(*kmsg.FetchRequest), resp, arrived)
	case *kmsg.ProduceResponse:
		p.onProduced(req.Produce, resp, arrived)
	case *kmsg.ListOffsetsResponse:
		p.onOffsetsListed(req.Body.(*kmsg.ListOffsetsRequest), resp, arrived)
	case *kmsg.OffsetForLeaderEpochResponse:
		p.onEpochEnds(req.Body.(*kmsg.OffsetForLeaderEpochRequest), resp, arrived)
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

// hasHad reports whether a fault with one of some traits has been active since a time.
func (c *Checker) hasHad(traits schedule.Trait, since scheduler.Instant) bool {
	return slices.ContainsFunc(c.Chaos.Active, func(k *fault.Strike) bool {
		return k.Fault.Kind.Has(traits) && (!k.Ended || k.EndedAt >= since)
	})
}

// configOf returns the configuration of a replica's topic, as its node knows it.
func (p *process) configOf(r *logmodel.Replica) config.TopicConfig {
	return api.TopicConfig(p.Config(), p.Broker.Image(), r.Partition.ID.Topic)
}
