package coordinators

import (
	"fmt"
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I29, the committed state of share-partitions (P11): within a state epoch a finished record stays
// finished, and neither the start offset, the leader epoch nor a delivery count goes back. An
// acknowledgement that succeeded is in that state. A partition that is added to a topic which the
// group reads does not start by the group's reset policy.

// ShareLog is what the committed records say about a share-partition.
type ShareLog struct {
	key    coordlog.ShareKey
	State  *coordlog.ShareState // nil: it has none
	starts timeline             // at each initialization its start offset + 1; absent when deleted
	// lost are the offsets whose state was lost as the configuration allows. A range is unbounded
	// until the share-partition has a start offset again.
	lost      []logmodel.OffsetRange
	lostFence int32 // the highest leader epoch that a lost record had
}

// Unbounded is the end of a range of lost offsets that has no end yet.
const Unbounded = math.MaxInt64

// ShareLog returns what the committed records say about a share-partition, which may be nothing.
func (c *Checker) ShareLog(k coordlog.ShareKey) *ShareLog {
	if c.shares[k] == nil {
		c.shares[k] = &ShareLog{key: k}
	}
	return c.shares[k]
}

// IsLost reports whether the state of an offset was lost.
func (x *ShareLog) IsLost(offset int64) bool {
	return slices.ContainsFunc(x.lost, func(r logmodel.OffsetRange) bool {
		return r.From <= offset && offset < r.To
	})
}

// loseBetween marks the offsets in which two states of one state epoch may differ.
func (x *ShareLog) loseBetween(a, b *coordlog.ShareState) {
	lost := logmodel.OffsetRange{From: min(a.Start, b.Start), To: max(a.End(), b.End())}
	if lost.From < 0 {
		lost.To = Unbounded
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
func (c *Checker) setShareState(x *ShareLog, change coordlog.Change) (continues bool) {
	was := shareStateOf(change.Old)
	x.State = shareStateOf(change.New)
	switch {
	case x.State == nil:
		x.starts = append(x.starts, version{number: absent, since: c.Now})
	case was == nil || was.StateEpoch != x.State.StateEpoch:
		x.starts = append(x.starts, version{number: x.State.Start + 1, since: c.Now})
	default:
		return true
	}
	return false
}

func (c *Checker) onSharesCommitted(l *CoordinatorLog, changes []coordlog.Change) {
	for _, change := range changes {
		x, was := c.ShareLog(coordlog.ParseShareKey(change.Key)), shareStateOf(change.Old)
		continues := c.setShareState(x, change)
		if x.State == nil {
			continue
		}
		if continues && x.State.LeaderEpoch < x.lostFence {
			x.loseBetween(was, x.State) // the lost record would have fenced this leader
		}
		if !continues && was != nil && c.hasLostGroup(x.key.Group) {
			// the group has initialized it again
			x.lost = append(x.lost, logmodel.OffsetRange{From: 0, To: Unbounded})
		}
		if !continues {
			c.checkAddedPartition(l, x)
		}
		c.boundLost(x)
		if was == nil {
			continue
		}
		check := c.ledger.Compare(judge.I29)
		if err := checkShareChange(was, x.State); err != nil &&
			!c.IsIncomplete(judge.I29, l, x.key.Group, c.Now) {
			check.Fail("P11", c.Did(l.Partition.Registration.Leader, "committed it"),
				"in %s after record %s, %v", l.keyText(change.Key),
				logmodel.RecordName(l.Partition.ID, change.New.Offset), err)
		}
	}
}

// checkAddedPartition takes a share-partition that was initialized. Its state epoch is the group
// epoch in which the group coordinator decided that. If the group had state of the topic in an
// earlier epoch, the reset policy could skip records that were written while the group read it.
func (c *Checker) checkAddedPartition(l *CoordinatorLog, x *ShareLog) {
	id := x.key.Group
	if !c.watched[id] {
		return // its client may ask for any start offset
	}
	for _, home := range c.logs {
		if home == nil || home.groups[id] == nil {
			continue
		}
		g := home.groups[id]
		since, known := g.readySince[x.key.TopicID]
		if !known || x.State.StateEpoch <= since || g.RestartedAt > 0 {
			continue // the epochs of a deleted group say nothing about their order
		}
		check := c.ledger.Compare(judge.I29)
		if x.State.Start < 0 && !c.IsIncomplete(judge.I29, home, id, c.Now) &&
			!c.IsIncomplete(judge.I29, l, id, c.Now) &&
			!check.Waives(judge.OffsetsLost, c.hasLostGroup(id)) {
			check.Fail("P11", c.Did(l.Partition.Registration.Leader, "committed it"),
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
func (c *Checker) hasLostGroup(id string) bool {
	return slices.ContainsFunc(c.logs, func(l *CoordinatorLog) bool {
		return l != nil && l.Partition.ID.Topic == config.ConsumerOffsets && l.groups[id] != nil &&
			l.mayHaveLost(l.groups[id])
	})
}

// boundLost ends the unbounded ranges once there is a start offset. Records that are written
// later were never delivered by the lost state.
func (c *Checker) boundLost(x *ShareLog) {
	if x.State.Start < 0 {
		return
	}
	for i := range x.lost {
		if x.lost[i].To != Unbounded {
			continue
		}
		x.lost[i].To = x.State.End()
		for _, p := range c.Partitions {
			if p.ID.Index == x.key.Partition && string(p.TopicID[:]) == x.key.TopicID {
				x.lost[i].To = max(x.lost[i].To, p.Committed.End)
			}
		}
	}
}

// onShareReverted takes a share-partition whose state is not the last committed one any more.
func (c *Checker) onShareReverted(change coordlog.Change) {
	x, was := c.ShareLog(coordlog.ParseShareKey(change.Key)), shareStateOf(change.Old)
	if was != nil {
		x.lostFence = max(x.lostFence, was.LeaderEpoch)
	}
	if c.setShareState(x, change) {
		x.loseBetween(was, x.State)
	} else {
		x.lost = append(x.lost, logmodel.OffsetRange{From: 0, To: Unbounded})
	}
}

// onSharesIgnored takes a batch that a deposed coordinator has acknowledged. An update does not
// say from where the start offset has moved.
func (c *Checker) onSharesIgnored(b *coordlog.Batch) {
	for i := range b.Records {
		x := c.ShareLog(coordlog.ParseShareKey(string(b.Records[i].Key)))
		state := coordlog.ReadShareRecord(&b.Records[i])
		lost := logmodel.OffsetRange{From: 0, To: state.End()}
		if x.State == nil || x.State.Start < 0 {
			lost.To = Unbounded
		}
		if x.lostFence = max(x.lostFence, state.Writer); !slices.Contains(x.lost, lost) {
			x.lost = append(x.lost, lost)
		}
	}
}
