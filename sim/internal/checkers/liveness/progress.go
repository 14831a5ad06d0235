package liveness

import (
	"slices"
	"strconv"
	"time"

	"fmt"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Progress checks P9 while faults still last: what has nothing wrong with it works. After a while in
// which no fault began or ended, three things must hold. A partition that as many healthy replicas
// lead and follow as min.insync.replicas acknowledges within seconds. The controller fences no
// healthy broker, however slow its own disk is and however long it stood still (KAFKA-15019). A
// leader of the quorum that has a successor, or no majority, gives up (KAFKA-15489).
type Progress struct {
	Setting
	next    scheduler.Instant           // when to look again
	calm    scheduler.Instant           // since when no fault began or ended, and no process
	state   []int                       // what calm is measured by
	seen    []int                       // the same, at this look
	touched []scheduler.Instant         // by place in the cluster's nodes: when a fault last had to do with it
	cut     []scheduler.Instant         // the same, but for faults of its disk and pauses
	backoff []backoff                   // by place, too
	muted   []muted                     // by place, too
	able    []ability                   // by the partitions' ordinals; empty while it is not calm
	led     *cluster.Node               // the active controller
	since   scheduler.Instant           // which it has been since
	ready   map[int32]scheduler.Instant // by node: when it last became ready
	quorum  quorum
}

// backoff tells of a broker that backs off from its leaders by a rare path, for replica.fetch.backoff.ms at a time. One time in a few
// that goes on for longer than all else takes.
type backoff struct {
	hits uint64
	now  bool // since the last look
}

// muted is how often buggify sites have kept a node from reading its connections, and when last.
type muted struct {
	hits uint64
	at   scheduler.Instant
}

func (m *muted) observe(n *cluster.Node, now scheduler.Instant) {
	if hits := n.Rare.Hits(buggify.Mute) + n.Rare.Hits(buggify.IdleClose); hits != m.hits {
		m.hits, m.at = hits, now
	}
}

// ability is since when a partition can acknowledge, in which partition epoch, and how far it has come.
type ability struct {
	since         scheduler.Instant
	epoch         int32
	highWatermark int64
	moved         scheduler.Instant // when the high watermark did last
}

// Look is called after each turn.
func (s *Progress) Look(now scheduler.Instant) {
	if now < s.next {
		return
	}
	s.next = now.Add(fault.LookEvery)
	s.observe(now)
	s.checkQuorum(now)
	s.Chaos.Watch(now)
	if o := &s.Schedule.Options.Cluster; now.Sub(s.calm) > 3*o.ReplicaLag/2+o.Session+2*o.RequestTimeout+2*fault.AckWithin {
		s.checkProducers(now)
		return
	}
	s.able = s.able[:0]
}

// Observe takes an event of a node.
func (s *Progress) Observe(node int32, e *event.Event, now scheduler.Instant) {
	switch e.Kind {
	case event.NodeReady:
		if s.ready == nil {
			s.ready = map[int32]scheduler.Instant{}
		}
		s.ready[node] = now
	case event.BrokerFenced:
		s.onFenced(node, e, now)
	case event.LogDirFailed, event.LogDirOffline:
		s.onLogDirFailed(node, e, now)
	case event.RaftBecame, event.RaftVoters:
		s.quorum.observe(node, e, now)
	}
}

// observe notes what the faults have to do with.
func (s *Progress) observe(now scheduler.Instant) {
	c := s.Chaos
	if s.touched == nil {
		s.touched = make([]scheduler.Instant, len(s.Cluster.Machines))
		s.cut = make([]scheduler.Instant, len(s.Cluster.Machines))
		s.muted = make([]muted, len(s.Cluster.Machines))
		s.backoff = make([]backoff, len(s.Cluster.Machines))
	}
	s.seen = append(s.seen[:0], len(c.Active), c.Ended, asInt(c.Healing))
	for i, n := range s.Cluster.Machines {
		s.seen = append(s.seen, n.Incarnation, asInt(n.Up()))
		if s.isTouched(n.Name) || !n.Up() || !n.Ready || n.Stopping {
			s.touched[i] = now
		}
		if s.isCut(n.Name) || !n.Up() || !n.Ready || n.Stopping {
			s.cut[i] = now
		}
		s.muted[i].observe(n, now)
		hits := n.Rare.Hits(buggify.FollowerBackoff)
		s.backoff[i] = backoff{hits, hits != s.backoff[i].hits}
	}
	if !slices.Equal(s.seen, s.state) || s.isRestless() {
		s.state, s.seen, s.calm = s.seen, s.state, now
	}
	if active := s.Cluster.Controller(); active != s.led {
		s.led, s.since = active, now
	}
}

func asInt(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// isRestless says that a fault is under way that goes on to change things, or that concerns every
// host.
func (s *Progress) isRestless() bool {
	return s.Chaos.Lasts(func(k *fault.Strike) bool { return !k.Fault.Kind.Has(schedule.LeavesOthers) })
}

// isTouched reports whether a fault that is under way has to do with a host.
func (s *Progress) isTouched(host string) bool {
	return s.Chaos.Lasts(func(k *fault.Strike) bool { return k.Touches(host) })
}

// isCut reports the same of faults that keep a host from hearing others, or from being a while later where it was.
func (s *Progress) isCut(host string) bool {
	return s.Chaos.Lasts(func(k *fault.Strike) bool {
		return !k.Fault.Kind.Has(schedule.SlowsDisk|schedule.StopsTime) && k.Touches(host)
	})
}

// IsHealthy reports whether there is nothing wrong with a node.
func (s *Progress) IsHealthy(n *cluster.Node) bool {
	return n != nil && n.Up() && n.Ready && !n.Stopping && !n.LogDirLost && !s.isTouched(n.Name)
}

// checkProducers looks for records that wait though they need not.
func (s *Progress) checkProducers(now scheduler.Instant) {
	img := s.Cluster.NewestImage()
	if img == nil || s.Ledger.Waives(judge.LV, judge.FaultActive, !s.HasHealthyQuorum()) {
		s.able = s.able[:0]
		return
	}
	for _, p := range s.Clients.Producers {
		for _, l := range p.Lanes {
			reg := img.Partition(l.Part.ID)
			if reg == nil || now.Sub(s.ableSince(l.Ordinal, reg, now)) < 2*fault.AckWithin || p.IsLimited() ||
				s.Ledger.Waives(judge.LV, judge.FaultActive, s.isTouched(p.Name) || s.hasNobody(p)) {
				continue
			}
			check := s.Ledger.Compare(judge.LV)
			if len(l.Batches) > 0 && !s.isBehindOthers(l, img, now) && s.stands(l.Ordinal, reg, now) && p.Loop.UnixMilli()-max(l.Batches[0].Timestamp, l.Moved) > fault.AckWithin.Milliseconds() {
				s.failWaiting(check, l, reg)
				return
			}
		}
	}
}

// isBehindOthers reports whether a lane's requests wait for those of another lane to the same broker: it answers them in order.
func (s *Progress) isBehindOthers(l *client.Lane, img *metadata.Image, now scheduler.Instant) bool {
	return slices.ContainsFunc(l.Producer.Lanes, func(other *client.Lane) bool {
		reg := img.Partition(other.Part.ID)
		return other != l && len(other.Batches) > 0 && other.Part.Leader == l.Part.Leader &&
			(reg == nil || now.Sub(s.ableSince(other.Ordinal, reg, now)) < 2*fault.AckWithin)
	})
}

// ableSince is since when a partition can acknowledge in its partition epoch; now if it cannot.
func (s *Progress) ableSince(ordinal int, reg *metadata.Partition, now scheduler.Instant) scheduler.Instant {
	for len(s.able) <= ordinal {
		s.able = append(s.able, ability{since: now, epoch: reg.PartitionEpoch})
	}
	a := &s.able[ordinal]
	if a.epoch != reg.PartitionEpoch || s.Ledger.Waives(judge.LV, judge.FaultActive, !s.canAcknowledge(reg)) {
		*a = ability{since: now, epoch: reg.PartitionEpoch}
	}
	return a.since
}

// stands reports whether nothing is committed for a while. Where something is, records only wait for those before them: a disk may have more to do
// than it can in small segments that are synced one by one.
func (s *Progress) stands(ordinal int, reg *metadata.Partition, now scheduler.Instant) bool {
	a := &s.able[ordinal]
	if p := s.Cluster.ByID(reg.Leader).Broker.Replicas().Partition(reg.Key()); p != nil && p.HighWatermark() != a.highWatermark {
		a.highWatermark, a.moved = p.HighWatermark(), now
	}
	return now.Sub(a.moved) > fault.AckWithin
}

func (s *Progress) failWaiting(check judge.Comparison, l *client.Lane, reg *metadata.Partition) {
	check.Fail("P9", "no fault began or ended after the one at "+judge.Seconds(s.calm),
		"record %d of %s for %s is not acknowledged for %s, though leader %d and the ISR %v are "+
			"healthy", l.Batches[0].First, l.Producer.Name, l.Part.ID, fault.AckWithin, reg.Leader, reg.ISR)
}

// HasHealthyQuorum reports whether there is nothing wrong with the controller and a majority of the voters.
func (s *Progress) HasHealthyQuorum() bool {
	healthy, voters := 0, s.Cluster.QuorumVoters()
	for _, id := range voters {
		if s.IsHealthy(s.Cluster.ByID(id)) {
			healthy++
		}
	}
	return 2*healthy > len(voters) && s.IsHealthy(s.Cluster.Controller())
}

// canAcknowledge reports whether a partition has all it needs: its leader and min.insync.replicas members of the ISR are healthy,
// and the others are gone, which by now the leader should know.
func (s *Progress) canAcknowledge(reg *metadata.Partition) bool {
	c := s.Cluster
	t := s.Schedule.Options.Topic(reg.Topic)
	if t == nil || !s.IsHealthy(c.ByID(reg.Leader)) {
		return false
	}
	if c.IsResuming(reg) && !s.canResume() {
		return false
	}
	healthy := 0
	for _, id := range reg.ISR {
		switch n := c.ByID(id); {
		case id != reg.Leader && s.backsOff(n):
			return false
		case s.IsHealthy(n):
			healthy++
		case n != nil && n.Up():
			return false // it may be slow, and stay
		}
	}
	return healthy >= min(max(t.MinISR, s.configuredMinISR(reg.Topic)), len(reg.Replicas))
}

// canResume reports whether the object store and __remote_log_metadata work.
func (s *Progress) canResume() bool {
	log, img := &s.Schedule.Options.Tier.Log, s.Cluster.NewestImage()
	for i := range log.Partitions {
		reg := img.Partition(event.Partition{Topic: log.Name, Index: int32(i)})
		if reg == nil || !s.canAcknowledge(reg) {
			return false
		}
	}
	return !s.Chaos.Lasts(func(k *fault.Strike) bool { return k.Fault.Kind.Has(schedule.FailsStore) })
}

// configuredMinISR is a topic's min.insync.replicas. An operator may have changed it, and the
// request that takes that back may have come first.
func (s *Progress) configuredMinISR(topic string) int {
	value, _ := s.Cluster.NewestImage().ConfigValue(metadata.ResourceTopic, topic, "min.insync.replicas")
	n, _ := strconv.Atoi(value)
	return n
}

// backsOff reports whether a follower has backed off since the last look.
func (s *Progress) backsOff(n *cluster.Node) bool {
	i := slices.Index(s.Cluster.Machines, n)
	return i >= 0 && s.backoff[i].now
}

// onFenced requires a cause for a fence: a fault of the broker, the controller or the quorum.
func (s *Progress) onFenced(by int32, e *event.Event, now scheduler.Instant) {
	c := s.Cluster
	active, b := c.ByID(by), c.ByID(e.Peer)
	if s.touched == nil || b == nil {
		return
	}
	long := now.Add(-2*s.Schedule.Options.Cluster.Session - fault.AckWithin)
	wasSteady := active == s.led && active == c.Controller() && s.since <= long &&
		s.hadQuorum(active, long) && !s.heldHeartbeats(active, long) && !s.losesSight(active, long)
	if s.Ledger.Waives(judge.LV, judge.FencingExplained, !wasSteady) {
		return
	}
	wasHealthy := s.IsHealthy(b) && s.touched[slices.Index(c.Machines, b)] < long &&
		!s.hasMissed(long, active, b)
	o, check := &s.Schedule.Options.Cluster, s.Ledger.Compare(judge.LV)
	if !check.Waives(judge.FencingExplained, !wasHealthy) &&
		!check.Waives(judge.TimeoutTight, 2*o.Heartbeat > o.Session) {
		cause := fmt.Sprintf("controller %d fenced broker %d at %s", by, e.Peer, judge.Seconds(now))
		check.Fail("P9", cause, "controller %d fenced broker %d, which has been healthy for two "+
			"session timeouts", by, e.Peer)
	}
}

// hasMissed reports whether a fault struck one of two nodes that began and ended between two looks.
func (s *Progress) hasMissed(since scheduler.Instant, a, b *cluster.Node) bool {
	return slices.ContainsFunc(s.Chaos.Active, func(k *fault.Strike) bool {
		short := k.Ended && k.EndedAt >= since && k.EndedAt.Sub(k.Began) < fault.LookEvery
		return short && (k.Touches(a.Name) || k.Touches(b.Name))
	})
}

// heldHeartbeats reports whether buggify sites may have used up a short session: the controller
// reads nothing for a while, request by request, or closes the connection, and a new one has up to
// five requests before the heartbeat.
func (s *Progress) heldHeartbeats(active *cluster.Node, long scheduler.Instant) bool {
	m := s.muted[slices.Index(s.Cluster.Machines, active)]
	return s.hasShortSession() && m.hits > 0 && m.at >= long
}

// hasShortSession reports whether the session is so short that a healthy broker may miss it.
func (s *Progress) hasShortSession() bool {
	return s.Schedule.Options.Cluster.Session < 3*time.Second
}

// losesSight reports whether the controller stood still for a while. The other voters look for a leader then, and may be at it for as long as a short
// session when it is back.
func (s *Progress) losesSight(active *cluster.Node, long scheduler.Instant) bool {
	return s.hasShortSession() && slices.ContainsFunc(s.Chaos.Active, func(k *fault.Strike) bool {
		return k.Fault.Kind == schedule.Pause && k.Touches(active.Name) && (!k.Ended || k.EndedAt >= long)
	})
}

// hadQuorum reports whether for long the active controller could be reached, though it may have stood still, and could commit: a
// heartbeat is answered when all before it is committed. So a disk that is slow does not count as a voter's, and it must not be so slow that a
// broker has to wait for its answer until its session is over, as Kafka's do.
func (s *Progress) hadQuorum(active *cluster.Node, long scheduler.Instant) bool {
	nodes := s.Cluster.Machines
	if s.isCut(active.Name) || s.cut[slices.Index(nodes, active)] >= long {
		return false
	}
	if s.isStuck(active, long) {
		return false
	}
	good, voters := 0, s.Cluster.QuorumVoters()
	for i, n := range nodes {
		steady := s.touched[i] < long || n == active && !s.hasHadDisk(n, long)
		if slices.Contains(voters, n.ID) && steady {
			good++
		}
	}
	return 2*good > len(voters)
}

// isStuck reports whether a node's disk was frozen lately, or as slow as half a session for a sync.
func (s *Progress) isStuck(n *cluster.Node, long scheduler.Instant) bool {
	o := &s.Schedule.Options.Cluster
	return slices.ContainsFunc(s.Chaos.Active, func(k *fault.Strike) bool {
		lately := k.Touches(n.Name) && (!k.Ended || k.EndedAt >= long)
		return lately && (k.Fault.Kind == schedule.FrozenDisk || k.Fault.Kind == schedule.SlowDisk && 2*time.Duration(k.Fault.Size)*o.DiskSync >= o.Session)
	})
}

// hasHadDisk reports whether a fault of its disk has had to do with a node lately.
func (s *Progress) hasHadDisk(n *cluster.Node, long scheduler.Instant) bool {
	return slices.ContainsFunc(s.Chaos.Active, func(k *fault.Strike) bool {
		return k.Fault.Kind.Has(schedule.SlowsDisk) && k.Touches(n.Name) && (!k.Ended || k.EndedAt >= long)
	})
}

// onLogDirFailed requires a fault of the disk when a broker takes a log directory offline. A node
// may find what a fault has left behind while it starts, and one that stops does not wait for space.
// A corrupt segment is no reason, unless a bad sector has failed a write of the running broker.
func (s *Progress) onLogDirFailed(node int32, e *event.Event, now scheduler.Instant) {
	n := s.Cluster.ByID(node)
	spoiled := slices.ContainsFunc(s.Chaos.Active, func(k *fault.Strike) bool {
		kind := k.Fault.Kind
		isRecent := !k.Ended || now.Sub(k.EndedAt) <= fault.AckWithin ||
			s.ready[node] < k.EndedAt && !n.Ready
		return isRecent && k.Strikes(n.Name) && kind != schedule.CorruptSegment &&
			(kind.Has(schedule.SpoilsDisk) || kind.Has(schedule.FillsDisk) && n.Stopping)
	}) || n.Ready && s.Chaos.HasFailedWrite(n)
	if check := s.Ledger.Compare(judge.LV); !check.Waives(judge.DiskFaulty, spoiled) {
		cause := fmt.Sprintf("broker %d took it offline at %s", node, judge.Seconds(now))
		check.Fail("P9", cause, "broker %d took its log directory offline (%s), though its disk had "+
			"no fault", node, e.Note)
	}
}

// hasNobody reports whether the only broker that a client knows cannot tell it anything: it is down, or something is wrong with it other than a
// full disk.
func (s *Progress) hasNobody(p *client.Producer) bool {
	n := s.Cluster.ByID(p.Home)
	return n != nil && (!n.Up() || !n.Ready || s.Chaos.Lasts(func(k *fault.Strike) bool { return !k.Fault.Kind.Has(schedule.FillsDisk) && k.Touches(n.Name) }))
}

// Calm implements Health.
func (s *Progress) Calm() scheduler.Instant { return s.calm }

// ControllerSince implements Health.
func (s *Progress) ControllerSince() scheduler.Instant { return s.since }
