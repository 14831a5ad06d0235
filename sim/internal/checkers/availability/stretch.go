package availability

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/buggify"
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

// stretch is a time in which no fault begins or ends, and every node's condition is known. All
// bounds count from the start of the current stretch.
type stretch struct {
	*Setting
	bounds *bounds

	conditions []condition         // by place in the cluster's nodes
	entered    []scheduler.Instant // when each node came into its condition
	faults     [2]int              // how many have begun and ended
	delays     uint64              // hits of the buggify sites that delay

	start scheduler.Instant // may be in the future, while the effects of a fault linger
	// replicating is the start for bounds that need followers to fetch. It is never before start.
	replicating scheduler.Instant

	isAltered     bool // an operator has changed the cluster, or a disk has lost synced data
	hasWrongClock bool // a wall clock has been wrong
	hasSilentNode bool // a node has stopped responding without closing its connections
}

// observe ends the stretch if anything has changed since the last call.
func (s *stretch) observe(now scheduler.Instant) {
	c := s.Chaos
	if faults := [2]int{len(c.Active), c.Ended}; faults != s.faults {
		s.faults = faults
		s.restart(now)
	}
	for _, k := range c.Active {
		s.observeFault(k, now)
	}
	for i, n := range s.Cluster.Machines {
		s.observeNode(i, s.conditionOf(n), now)
	}
	if delays := s.countDelays(); delays != s.delays {
		s.delays = delays
		s.restart(now.Add(longestBuggify))
	}
}

func (s *stretch) restart(at scheduler.Instant) {
	s.start = max(s.start, at)
	s.replicating = max(s.replicating, s.start)
}

func (s *stretch) observeFault(k *fault.Strike, now scheduler.Instant) {
	kind, end := k.Fault.Kind, now
	if k.Ended {
		end = k.EndedAt
	}
	s.isAltered = s.isAltered || !kind.KeepsLayout()
	s.hasWrongClock = s.hasWrongClock || kind.Has(schedule.BendsClock)
	if kind.Has(schedule.FailsStore) {
		return // every bound holds without the store
	}
	if kind == schedule.Kill || kind == schedule.CleanRestart {
		return // the process closes its connections
	}
	s.hasSilentNode = s.hasSilentNode || s.Cluster.ByName(k.Target()) != nil
	if k.Ended || !s.isModelled(kind) {
		s.linger(end)
	}
}

// linger waits for the requests that were sent before a fault's end to time out.
func (s *stretch) linger(end scheduler.Instant) {
	s.replicating = max(s.replicating, end.Add(s.bounds.staleFetches()))
	s.restart(end.Add(s.bounds.staleRequests()))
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
	if s.conditions[i] == dead && c != dead && s.hasSilentNode {
		s.linger(now) // another fault may have restarted the node
	}
	if c != s.conditions[i] || c == unknown {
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

// countDelays sums the hits of the buggify sites, but for those that only change how a log is
// stored or read.
func (s *stretch) countDelays() (hits uint64) {
	for _, a := range s.Schedule.Options.Buggify {
		switch a.Site {
		case buggify.RecentMiss, buggify.ForgetRecent, buggify.IndexDense, buggify.IndexSparse,
			buggify.IndexEvicted, buggify.RecoverAll, buggify.DistrustClean, buggify.DistrustEpochs,
			buggify.CheckpointSkip, buggify.RetentionNow, buggify.CleanNow, buggify.CleanMapFull,
			buggify.CleanAbandon, buggify.EarlyEmpty, buggify.SessionReset, buggify.ISRCheckEarly,
			buggify.RaftEmptyEarly, buggify.DeliverOne, buggify.RebalanceNow,
			buggify.SessionEvicted, buggify.SessionRefused:
		default:
			hits += s.Model.BuggifyHits(a.Site)
		}
	}
	return hits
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
