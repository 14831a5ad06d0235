package compaction

import (
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I11, the wait for other replicas: a tombstone may outlast its delete horizon until every replica
// has compacted past it. Until then it must stay, and so must a marker.

func (c *Checker) noteRemovable(r *logmodel.Replica, _ *event.Event) {
	c.removable[r] = math.MaxInt64
	if log, ok := c.Open(r).(*storage.Log); ok {
		c.removable[r] = log.RemovableBelow()
	}
}

func (c *Checker) assigned(p *logmodel.Partition) []int32 {
	if img := c.NewestImage(); img != nil && p.In(img) != nil {
		return p.In(img).Replicas
	}
	return nil
}

// noteAssignment finds the logs for which leaders have not waited: those of replicas that were
// reassigned away. Such a log may have a record whose tombstone or marker the others have removed.
// leftBehind then has its offset, and the replica must drop it before it joins the ISR.
func (c *Checker) noteAssignment(p *logmodel.Partition, reg *metadata.Partition) {
	for _, r := range p.Replicas {
		id := r.Node.ID
		stale, isLeft := c.leftBehind[r]
		if !isLeft && !slices.Contains(reg.Replicas, id) && len(r.Slots) > 0 {
			c.leftBehind[r] = none
		} else if isLeft && slices.Contains(reg.ISR, id) {
			delete(c.leftBehind, r)
			hasStale := stale != none && stale >= r.LogStart
			if check := c.ledger.Compare(judge.I11); hasStale && reg.Leader != id {
				check.Fail("P3", c.Did(id, "joined the ISR"), "broker %d joined the ISR with %s, "+
					"whose tombstone or marker the other replicas have removed",
					id, logmodel.RecordName(p.ID, stale))
			}
		}
	}
}

func (c *Checker) onTruncated(r *logmodel.Replica, _ *event.Event) {
	if stale, isLeft := c.leftBehind[r]; isLeft && r.End <= stale {
		c.leftBehind[r] = none
	}
}

// checkOthersArePast runs before the model takes what a cleaner left of a slot. No other replica
// may still have a record whose tombstone or marker the cleaner has removed.
func (c *Checker) checkOthersArePast(r *logmodel.Replica, x logmodel.CleanedSlot) {
	p, slot, b := r.Partition, &r.Slots[x.Slot], r.At(x.Slot)
	if !c.ledger.IsCoordinated() || slot.Horizon == 0 || slot.Gone || slot.Empty {
		return
	}
	check := c.ledger.Compare(judge.I11)
	for _, id := range c.assigned(p) {
		other := c.Find(id, p)
		if other == nil || other == r || other.IsSpared(c.ledger, judge.I11) {
			continue
		}
		at, why, promise := int64(none), judge.AbortMarkerCompacted, "P6"
		if b.Marker == logmodel.Open {
			at, why, promise = c.deletedValue(r, other, x), judge.TombstoneMissed, "P3"
		} else if x.Left == nil || len(x.Left.Offsets) == 0 {
			at = endedRecord(r, other, x.Slot)
		}
		if _, is := c.leftBehind[other]; is {
			if at != none && other.End <= b.Base {
				c.leftBehind[other] = at
			}
		} else if at != none && !check.Waives(why, true) {
			check.Fail(promise, c.Did(r.Node.ID, "compacted its log"),
				"broker %d removed a tombstone or marker at %s, though broker %d still has %s",
				r.Node.ID, logmodel.RecordName(p.ID, b.Base), id, logmodel.RecordName(p.ID, at))
		}
	}
}

// deletedValue returns a value in another log whose last tombstone r removes from a slot, or none.
func (c *Checker) deletedValue(r, other *logmodel.Replica, x logmodel.CleanedSlot) int64 {
	p := r.Partition
	for _, t := range p.Cleaned.Records[r.Slots[x.Slot].Batch] {
		if !t.Tombstone || x.Left != nil && x.Left.Has(t.Offset) ||
			!c.tombstones.hasRecord(r, x.Slot, t.Offset) || isSuperseded(p, t) {
			continue
		}
		for i := other.First; i < len(other.Slots) && other.At(i).Next <= t.Offset; i++ {
			id := other.Slots[i].Batch
			for _, k := range p.Cleaned.Records[id] {
				if k.Key == t.Key && !k.Tombstone && k.Offset >= other.LogStart &&
					c.tombstones.hasRecord(other, i, k.Offset) && p.Committed.At(p, k.Offset) == id {
					return k.Offset
				}
			}
		}
	}
	return none
}

// endedRecord returns a record in another log of the transaction that a marker of r ends, or none.
func endedRecord(r, other *logmodel.Replica, marker int) int64 {
	p, m := r.Partition, r.At(marker)
	for _, id := range slices.Backward(p.Committed.Batches[:p.Committed.After(p, m.Base)]) {
		b := &p.Batches[id]
		if b.Producer != m.Producer {
			continue
		}
		if b.Control {
			break
		}
		// Retention has deleted this batch from r alone. The other log has its own marker for it,
		// and a replica that copies only the batch starts again when r leads.
		if b.Next <= r.LogStart && other.End > m.Base {
			break
		}
		if i := other.SlotAt(b.Base); i >= other.First && other.Holds(id) && !other.Slots[i].Gone &&
			other.Slots[i].Form.Size > record.HeaderSize {
			return b.Base
		}
	}
	return none
}
