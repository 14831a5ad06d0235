package check

import (
	"fmt"
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// I29, the committed state of share-partitions (P11): within a state epoch a finished record stays
// finished, and neither the start offset, the leader epoch nor a delivery count goes back. An
// acknowledgement that succeeded is in that state. A partition that is added to a topic which the
// group reads does not start by the group's reset policy.

// shareLog is what the committed records say about a share-partition.
type shareLog struct {
	key    coordlog.ShareKey
	state  *coordlog.ShareState // nil: it has none
	starts timeline             // at each initialization its start offset + 1; absent when deleted
	// lost are the offsets whose state was lost as the configuration allows. A range is unbounded
	// until the share-partition has a start offset again.
	lost      []offsetRange
	lostFence int32 // the highest leader epoch that a lost record had
}

const unbounded = math.MaxInt64

func (s *State) shareLog(k coordlog.ShareKey) *shareLog {
	c := &s.coordinators
	if c.shares == nil {
		c.shares = map[coordlog.ShareKey]*shareLog{}
	}
	if c.shares[k] == nil {
		c.shares[k] = &shareLog{key: k}
	}
	return c.shares[k]
}

// isLost reports whether the state of an offset was lost.
func (x *shareLog) isLost(offset int64) bool {
	return slices.ContainsFunc(x.lost, func(r offsetRange) bool {
		return r.from <= offset && offset < r.to
	})
}

// loseBetween marks the offsets in which two states of one state epoch may differ.
func (x *shareLog) loseBetween(a, b *coordlog.ShareState) {
	lost := offsetRange{min(a.Start, b.Start), max(a.End(), b.End())}
	if lost.from < 0 {
		lost.to = unbounded
	}
	x.lost = append(x.lost, lost)
}

func shareStateOf(e *coordlog.Entry) *coordlog.ShareState {
	if e == nil {
		return nil
	}
	return e.Share
}

// setShareState reports whether the new state continues the old one, in the same state epoch.
func (s *State) setShareState(x *shareLog, c coordlog.Change) (continues bool) {
	was := shareStateOf(c.Old)
	x.state = shareStateOf(c.New)
	switch {
	case x.state == nil:
		x.starts = append(x.starts, version{number: absent, since: s.now})
	case was == nil || was.StateEpoch != x.state.StateEpoch:
		x.starts = append(x.starts, version{number: x.state.Start + 1, since: s.now})
	default:
		return true
	}
	return false
}

func (s *State) onSharesCommitted(l *coordinatorLog, changes []coordlog.Change) {
	for _, c := range changes {
		x, was := s.shareLog(coordlog.ParseShareKey(c.Key)), shareStateOf(c.Old)
		continues := s.setShareState(x, c)
		if x.state == nil {
			continue
		}
		if continues && x.state.LeaderEpoch < x.lostFence {
			x.loseBetween(was, x.state) // the lost record would have fenced this leader
		}
		if !continues && was != nil && s.hasLostGroup(x.key.Group) {
			x.lost = append(x.lost, offsetRange{0, unbounded}) // the group has initialized it again
		}
		if !continues {
			s.checkAddedPartition(l, x)
		}
		s.boundLost(x)
		if was == nil {
			continue
		}
		s.compared(judge.I29)
		if err := checkShareChange(was, x.state); err != nil && !s.isIncomplete(l, x.key.Group) {
			s.violate("P11", "I29", s.did(l.part.truth.leader, "committed it"),
				"in %s after record %s, %v", l.keyText(c.Key), recordName(l.part.id, c.New.Offset), err)
		}
	}
}

// checkAddedPartition takes a share-partition that was initialized. Its state epoch is the group
// epoch in which the group coordinator decided that. If the group had state of the topic in an
// earlier epoch, the reset policy could skip records that were written while the group read it.
func (s *State) checkAddedPartition(l *coordinatorLog, x *shareLog) {
	id := x.key.Group
	if s.coordinators.watched[id] == nil {
		return // its client may ask for any start offset
	}
	for _, home := range s.coordinators.logs {
		if home == nil || home.groups[id] == nil {
			continue
		}
		g := home.groups[id]
		since, known := g.readySince[x.key.TopicID]
		if !known || x.state.StateEpoch <= since || g.restartedAt > 0 {
			continue // the epochs of a deleted group say nothing about their order
		}
		s.compared(judge.I29)
		if x.state.Start < 0 && !s.isIncomplete(home, id) && !s.isIncomplete(l, id) &&
			!s.excuses.takeIf(OffsetsLost, s.hasLostGroup(id)) {
			s.violate("P11", "I29", s.did(l.part.truth.leader, "committed it"),
				"share group %s has read the topic since epoch %d, but initializes the added "+
					"partition %d without a start offset", id, since, x.key.Partition)
		}
	}
}

func checkShareChange(was, is *coordlog.ShareState) error {
	switch {
	case is.StateEpoch < was.StateEpoch:
		return fmt.Errorf("the state epoch went back from %d to %d", was.StateEpoch, is.StateEpoch)
	case is.StateEpoch > was.StateEpoch:
		return nil
	case is.Writer < was.LeaderEpoch:
		return fmt.Errorf("the leader epoch went back from %d to %d", was.LeaderEpoch, is.Writer)
	case is.Start < was.Start:
		return fmt.Errorf("the start offset went back from %d to %d", was.Start, is.Start)
	}
	if offset, found := was.Regression(is); found {
		return fmt.Errorf("offset %d, which was %s, is %s", offset, was.At(offset), is.At(offset))
	}
	return nil
}

// hasLostGroup reports whether a group's coordinator may have lost records of the group, or
// acknowledged some that its successor does not have.
func (s *State) hasLostGroup(id string) bool {
	return slices.ContainsFunc(s.coordinators.logs, func(l *coordinatorLog) bool {
		return l != nil && l.part.id.Topic == config.ConsumerOffsets && l.groups[id] != nil &&
			(l.groups[id].lostAt > 0 || l.part.committed.valid > 0)
	})
}

// boundLost ends the unbounded ranges once there is a start offset. Records that are written
// later were never delivered by the lost state.
func (s *State) boundLost(x *shareLog) {
	if x.state.Start < 0 {
		return
	}
	for i := range x.lost {
		if x.lost[i].to != unbounded {
			continue
		}
		x.lost[i].to = x.state.End()
		for _, p := range s.partitions {
			if p.id.Index == x.key.Partition && string(p.topicID[:]) == x.key.TopicID {
				x.lost[i].to = max(x.lost[i].to, p.committed.end)
			}
		}
	}
}

// onShareReverted takes a share-partition whose state is not the last committed one any more.
func (s *State) onShareReverted(c coordlog.Change) {
	x, was := s.shareLog(coordlog.ParseShareKey(c.Key)), shareStateOf(c.Old)
	if was != nil {
		x.lostFence = max(x.lostFence, was.LeaderEpoch)
	}
	if s.setShareState(x, c) {
		x.loseBetween(was, x.state)
	} else {
		x.lost = append(x.lost, offsetRange{0, unbounded})
	}
}

// onSharesIgnored takes a batch that a deposed coordinator has acknowledged. An update does not
// say from where the start offset has moved.
func (s *State) onSharesIgnored(b *coordlog.Batch) {
	for i := range b.Records {
		x := s.shareLog(coordlog.ParseShareKey(string(b.Records[i].Key)))
		state := coordlog.ReadShareRecord(&b.Records[i])
		lost := offsetRange{0, state.End()}
		if x.state == nil || x.state.Start < 0 {
			lost.to = unbounded
		}
		if x.lostFence = max(x.lostFence, state.Writer); !slices.Contains(x.lost, lost) {
			x.lost = append(x.lost, lost)
		}
	}
}

// stored returns the committed state of a partition of the share group.
func (s *Shares) stored(partition int) *shareLog {
	p := s.state.intern(s.partitions[partition])
	return s.state.shareLog(coordlog.ShareKey{
		Group: s.group, TopicID: string(p.topicID[:]), Partition: p.id.Index,
	})
}

// checkStored returns an error unless the committed state has an acknowledgement of a delivery.
func (s *Shares) checkStored(partition int, offset int64, a Acknowledgement, count int16) error {
	s.state.followCoordinators()
	state := s.stored(partition).state
	if state == nil {
		return fmt.Errorf("%s has no committed state", s.partitions[partition])
	}
	s.state.compared(judge.I29)
	switch d := state.At(offset); {
	case d.IsFinished(), a != Accepted && d.State == coordlog.Archiving:
	case a != GaveBack || d.Count < count:
		return fmt.Errorf("the committed state has it as %s", d)
	}
	return nil
}
