package availability

import (
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// condition is what the faults have made of a node.
type condition uint8

const (
	unknown condition = iota // starting, or running without one of its disks
	healthy
	dead    // down, halted, paused, or cut off from all other nodes
	hanging // its only disk is frozen: it sends heartbeats, and replicates nothing
	leaving // in a controlled shutdown
)

// stretch is a time in which no fault begins or ends, and every node's condition describes all
// that is wrong with it. All bounds count from the start of the current stretch.
type stretch struct {
	*Setting
	bounds *bounds
	office *office

	conditions []condition         // by place in the cluster's nodes
	entered    []scheduler.Instant // when each node came into its condition
	faults     [2]int              // how many have begun and ended
	failures   int                 // the sum of both, without what operators do
	delays     delays
	partial    partial

	start scheduler.Instant
	// replicating is the start for bounds that need followers to fetch. It is never before start.
	replicating scheduler.Instant
	// whole is since when no partial fault has lasted either. It is never before start.
	whole scheduler.Instant

	changed   scheduler.Instant // when a fault last began or ended
	disturbed scheduler.Instant // until when a fault may have lost messages; 0: none has
	silent    scheduler.Instant // until when a node was unresponsive with open connections; likewise
}

// observe ends the stretch if anything has changed since the last call.
func (s *stretch) observe(now scheduler.Instant) {
	c := s.Chaos
	if faults := [2]int{len(c.Active), c.Ended}; faults != s.faults {
		s.faults, s.changed = faults, now
		if count := countFailures(c.Active); count != s.failures {
			s.failures = count
			s.restart(now)
		}
	}
	isUnclear := c.Unfinished() != "" // an operator stops and starts nodes
	s.partial = partial{s.partial.clients[:0], s.partial.links[:0]}
	for _, k := range c.Active {
		isUnclear = s.observeFault(k, now) || isUnclear
	}
	for i, n := range s.Cluster.Machines {
		s.observeNode(i, s.conditionOf(n), now)
	}
	isUnclear = s.delays.observe(s, now) || isUnclear || slices.Contains(s.conditions, unknown)
	switch b := s.bounds; {
	case s.lingers(isUnclear || s.isStalled(now, b.staleRequests(), s.areLiveNodes)):
		s.restart(now)
	case s.lingers(len(s.partial.links) > 0 || s.isStalled(now, b.staleFetches(), s.areLiveHosts)):
		s.replicating = now
	}
	if len(s.partial.links)+len(s.partial.clients) > 0 {
		s.whole = now
	}
}

func countFailures(all []*fault.Strike) (n int) {
	for _, k := range all {
		if !k.Fault.Kind.IsOperators() {
			n += 1 + asInt(k.Ended)
		}
	}
	return n
}

func (s *stretch) lingers(applies bool) bool {
	return s.Ledger.WaivesAll(judge.FaultLingers, applies)
}

// isStalled reports whether the network still holds up a message because of an earlier fault. By
// the timeout, a correct sender has stopped waiting for it.
func (s *stretch) isStalled(
	now scheduler.Instant, timeout time.Duration, include func(a, b string) bool,
) bool {
	return s.disturbed > 0 && now.Sub(s.disturbed) <= timeout && s.Cluster.Net.Stalled(include)
}

// areLiveHosts leaves out dead nodes and clients with a fault, for which the bounds account.
func (s *stretch) areLiveHosts(a, b string) bool {
	isDead := func(host string) bool {
		n := s.Cluster.ByName(host)
		return n != nil && s.of(n.ID) == dead || s.isCutOff(host) ||
			slices.Contains(s.partial.clients, host)
	}
	return !isDead(a) && !isDead(b)
}

// areLiveNodes also leaves out the faulty links that only replication needs.
func (s *stretch) areLiveNodes(a, b string) bool {
	return s.Cluster.ByName(a) != nil && s.Cluster.ByName(b) != nil && s.areLiveHosts(a, b) &&
		!s.partial.hasLink(a, b)
}

func (s *stretch) restart(now scheduler.Instant) {
	s.start, s.replicating, s.whole = now, now, now
}

// observeFault reports whether a fault is active that may affect all bounds, and whose effect no
// node's condition describes.
func (s *stretch) observeFault(k *fault.Strike, now scheduler.Instant) (isUnclear bool) {
	kind, end := k.Fault.Kind, now
	if k.Ended {
		end = k.EndedAt
	}
	switch {
	case kind.Has(schedule.FailsStore): // every bound holds without the store
	case kind.Has(schedule.BendsClock) && kind != schedule.ClockDrift: // timers do not follow it
	case kind.IsOperators(): // the metadata shows what the operator has done
	case kind == schedule.Kill || kind == schedule.CleanRestart: // the process closes its connections
	default:
		if s.Cluster.ByName(k.Target()) != nil {
			s.silent = max(s.silent, end)
		}
		if isUnclear = !k.Ended && !s.isModelled(kind) && !s.confine(k); isUnclear || k.Ended {
			s.disturbed = max(s.disturbed, end)
		}
	}
	return isUnclear
}

// hasSilentNode reports whether a request may still wait at a node that has stopped responding
// without closing its connections.
func (s *stretch) hasSilentNode(now scheduler.Instant) bool {
	return s.silent > 0 && now.Sub(s.silent) <= s.bounds.abort(true)
}

// isModelled reports whether a node's condition describes all that a kind of fault does.
func (s *stretch) isModelled(kind schedule.Kind) bool {
	switch kind {
	case schedule.PowerLoss, schedule.RenameNotDurable, schedule.Pause, schedule.Isolate,
		schedule.IsolateNodes, schedule.FailingDisk:
		return true
	}
	return kind == schedule.FrozenDisk && s.Schedule.Options.Cluster.LogDirs <= 1
}

func (s *stretch) observeNode(i int, c condition, now scheduler.Instant) {
	if i == len(s.conditions) {
		s.conditions, s.entered = append(s.conditions, c), append(s.entered, now)
	}
	if s.conditions[i] == dead && c != dead && s.hasSilentNode(now) {
		s.disturbed = now // another fault may have restarted the node
	}
	if c != s.conditions[i] {
		s.conditions[i], s.entered[i] = c, now
		s.restart(now)
	}
}

func (s *stretch) conditionOf(n *cluster.Node) condition {
	switch {
	case !n.Up() || n.Broker.Failure() != nil || n.Loop.Paused():
		return dead
	case s.isCutOff(n.Name):
		return dead
	case !n.Ready || n.LogDirLost || n.IsController() && !n.Broker.Raft().MayVote():
		return unknown
	case s.suffers(n.Name, schedule.FrozenDisk):
		return hanging
	case n.Stopping:
		return leaving
	}
	return healthy
}

// suffers reports whether a fault of one of some kinds is under way on a host.
func (s *stretch) suffers(host string, kinds ...schedule.Kind) bool {
	return slices.ContainsFunc(s.Chaos.Active, func(k *fault.Strike) bool {
		return !k.Ended && k.Held == nil && k.Target() == host &&
			slices.Contains(kinds, k.Fault.Kind)
	})
}

// isCutOff reports whether a host can reach no node.
func (s *stretch) isCutOff(host string) bool {
	return s.suffers(host, schedule.Isolate, schedule.IsolateNodes)
}

// of returns a node's condition at the last observation.
func (s *stretch) of(id int32) condition {
	for i, n := range s.Cluster.Machines {
		if n.ID == id {
			return s.conditions[i]
		}
	}
	return unknown
}

func (s *stretch) isHealthy(id int32) bool { return s.of(id) == healthy }

// cause names the last fault that began, as the first cause of a violation.
func (s *stretch) cause() string {
	active := s.Chaos.Active
	if len(active) == 0 {
		return "no fault began"
	}
	k := active[len(active)-1]
	return fmt.Sprintf("the last fault (%s of %s) began at %s", k.Fault.Kind, k.Target(),
		judge.Seconds(k.Began))
}
