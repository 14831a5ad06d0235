package availability

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/schedule"
)

// severity orders the failures of P15 by how long the cluster needs to notice them.
type severity uint8

const (
	crashed  severity = iota
	silenced          // or its connections are forgotten
	degraded
)

// singleFailure is a schedule's faults as one failure of a link, a node or a rack.
type singleFailure struct {
	from, to time.Duration // of the main phase, while all faults last
	severity severity
	nodes    []string  // of the place; none for a link
	link     [2]string // its ends
}

// isBetween reports whether the failure is on the way between two nodes. Within a rack it counts
// too, because a controller there has no quorum.
func (x *singleFailure) isBetween(a, b int32) bool {
	from, to := schedule.NodeName(a), schedule.NodeName(b)
	return slices.Contains(x.nodes, from) || slices.Contains(x.nodes, to) ||
		x.link == [2]string{from, to} || x.link == [2]string{to, from}
}

// findSingleFailure returns nil unless all faults overlap in time, and one place explains them.
// Forgotten connections need no place, because new ones work.
func findSingleFailure(s *schedule.Schedule) *singleFailure {
	if len(s.Faults) == 0 {
		return nil
	}
	first := &s.Faults[0]
	x := &singleFailure{to: s.Options.For}
	for i := range s.Faults {
		f := &s.Faults[i]
		level, isKnown := severityOf(f.Kind)
		waits := f.On != "" || f.Until != "" || f.Every > 0 || f.Permanent
		x.from, x.to = max(x.from, f.At), min(x.to, f.At+f.For)
		if !isKnown || waits || x.from >= x.to {
			return nil
		}
		x.severity = max(x.severity, level)
	}
	if all(s.Faults, func(f *schedule.Fault) bool { return f.Kind == schedule.HalfOpen }) {
		return x
	}
	for _, nodes := range nodesAndRacks(&s.Options.Cluster) {
		if !all(s.Faults, func(f *schedule.Fault) bool { return isAt(f, nodes) }) {
			continue
		}
		if all(s.Faults, func(f *schedule.Fault) bool { return isOnLink(f, first) }) {
			x.link = [2]string{first.Target, first.Peer}
		} else {
			x.nodes = nodes
		}
		if isCutOff(s, nodes) {
			x.severity = silenced
		}
		return x
	}
	return nil
}

func severityOf(k schedule.Kind) (_ severity, isKnown bool) {
	switch k {
	case schedule.Kill:
		return crashed, true
	case schedule.PowerLoss, schedule.Pause, schedule.Isolate, schedule.IsolateNodes,
		schedule.Split, schedule.HalfOpen:
		return silenced, true
	case schedule.PartitionOne, schedule.PartitionTwo, schedule.RejectingFirewall, schedule.Delay,
		schedule.SlowLink, schedule.LossyLink, schedule.DelayedLink, schedule.DropLargeFrames:
		return degraded, true
	}
	return 0, false
}

func all(faults []schedule.Fault, is func(f *schedule.Fault) bool) bool {
	return !slices.ContainsFunc(faults, func(f schedule.Fault) bool { return !is(&f) })
}

// nodesAndRacks returns each node alone, and then the nodes of each rack.
func nodesAndRacks(c *schedule.ClusterOptions) (places [][]string) {
	racks := make([][]string, c.Racks)
	for _, id := range schedule.NodeIDs(c) {
		places = append(places, []string{schedule.NodeName(id)})
		for i := range racks {
			if schedule.RackOf(c, id) == schedule.RackName(1+i) {
				racks[i] = append(racks[i], schedule.NodeName(id))
			}
		}
	}
	return append(places, racks...)
}

// isAt reports whether a fault leaves all other nodes, and the links between them, alone.
func isAt(f *schedule.Fault, nodes []string) bool {
	isOutside := func(host string) bool { return !slices.Contains(nodes, host) }
	if f.Kind == schedule.Split {
		return !slices.ContainsFunc(strings.Split(f.Side, ","), isOutside)
	}
	return !isOutside(f.Target) || hasOneLink(f) && !isOutside(f.Peer)
}

func hasOneLink(f *schedule.Fault) bool {
	rejectsAll := f.Kind == schedule.RejectingFirewall && f.Size == schedule.RejectAllNodes
	return f.Kind.HasPeer() && !rejectsAll
}

func isOnLink(f, link *schedule.Fault) bool {
	return hasOneLink(f) && (f.Target == link.Target && f.Peer == link.Peer ||
		f.Target == link.Peer && f.Peer == link.Target)
}

// isCutOff reports whether partitions separate some nodes from all others.
func isCutOff(s *schedule.Schedule, nodes []string) bool {
	for _, a := range nodes {
		for _, b := range schedule.NodeNames(&s.Options.Cluster) {
			cuts := func(f schedule.Fault) bool {
				return f.Kind == schedule.PartitionTwo && isOnLink(&f, &schedule.Fault{Target: a, Peer: b})
			}
			if !slices.Contains(nodes, b) && !slices.ContainsFunc(s.Faults, cuts) {
				return false
			}
		}
	}
	return true
}

// survivesRacks reports whether a cluster has the settings of P15: it can serve without any one
// rack, and its nodes have lockstepd's rules and timeouts.
func survivesRacks(o *schedule.Options, node *config.Config) bool {
	c, defaults := &o.Cluster, schedule.DefaultCluster()
	isSpread := func(ids []int32) bool {
		var racks []string
		for _, id := range ids {
			racks = append(racks, schedule.RackOf(c, id))
		}
		return len(ids) == 3 && len(slices.Compact(slices.Sorted(slices.Values(racks)))) == 3
	}
	for _, t := range o.TopicPointers() {
		if t.MinISR != 2 || !assignmentsAre(t, isSpread) {
			return false
		}
	}
	isNear := c.LongestDelay() <= defaults.MaxLinkDelay && c.DiskSync <= defaults.DiskSync
	hasTimeouts := node.SilentFence() == 2*time.Second && c.QuorumTimeout == 0 &&
		node.SessionTimeout == defaults.Session && node.HeartbeatInterval == defaults.Heartbeat
	return isSpread(schedule.VoterIDs(c)) && isNear && hasTimeouts && o.HasCoordination() &&
		len(o.Buggify) == 0
}

// assignmentsAre reports whether a topic lists its replicas, and those of each partition are such.
func assignmentsAre(t *schedule.TopicOptions, is func(replicas []int32) bool) bool {
	for assignment := range strings.SplitSeq(t.Replicas, "/") {
		var replicas []int32
		for text := range strings.SplitSeq(assignment, ",") {
			id, _ := strconv.Atoi(text) // the schedule's check has parsed it
			replicas = append(replicas, int32(id))
		}
		if !is(replicas) {
			return false
		}
	}
	return true
}
