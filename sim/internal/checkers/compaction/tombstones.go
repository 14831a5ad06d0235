package compaction

import (
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I11, deleted values: a log that lacks a tombstone also lacks the earlier values of its key.
// Otherwise a consumer that reads the log from its start finds a value that was deleted.

// tombstones is what the checker knows of the tombstones of all logs.
type tombstones struct {
	left    map[cleanedBatch][]int64             // the offsets that a cleaner left of a batch
	removed map[*logmodel.Replica]map[int64]bool // by the replica's own cleaner
	isDue   bool                                 // the current replacement has removed one
}

type cleanedBatch struct {
	partition *logmodel.Partition
	batch     int32
	form      logmodel.Form
}

// hasRecord reports whether a replica's files have a record of the batch in a slot.
func (t *tombstones) hasRecord(r *logmodel.Replica, slot int, offset int64) bool {
	x := &r.Slots[slot]
	left, isCleaned := t.left[cleanedBatch{r.Partition, x.Batch, x.Form}]
	_, isLeft := slices.BinarySearch(left, offset)
	return !x.Gone && (isLeft || !isCleaned)
}

// noteCleaned runs before the model takes what a cleaner left of a slot.
func (t *tombstones) noteCleaned(r *logmodel.Replica, x logmodel.CleanedSlot) {
	for _, k := range r.Partition.Cleaned.Records[r.Slots[x.Slot].Batch] {
		isKept := x.Left != nil && x.Left.Has(k.Offset)
		if !k.Tombstone || isKept || !t.hasRecord(r, x.Slot, k.Offset) {
			continue
		}
		if t.removed[r] == nil {
			t.removed[r] = map[int64]bool{}
		}
		t.removed[r][k.Offset], t.isDue = true, true
	}
}

// forgetFrom forgets the tombstones that leave a log with its end. A leader may send them again.
func (t *tombstones) forgetFrom(r *logmodel.Replica, end int64) {
	maps.DeleteFunc(t.removed[r], func(offset int64, _ bool) bool { return offset >= end })
}

func (c *Checker) onSegmentsReplaced(r *logmodel.Replica, _ *event.Event) {
	if c.tombstones.isDue {
		c.tombstones.isDue = false
		c.checkDeletedValues(r, nil)
	}
}

// onOpened leaves out a log with files from different moments. A follower fetches it again. If the
// replica is elected before that, the audit checks its log.
func (c *Checker) onOpened(r *logmodel.Replica, log inspect.Replica) {
	if l, ok := log.(interface{ IsMixed() bool }); !ok || !l.IsMixed() {
		c.checkDeletedValues(r, log)
	}
}

// checkDeletedValues compares a replica's records with the committed tombstones that it lacks.
func (c *Checker) checkDeletedValues(r *logmodel.Replica, _ inspect.Replica) {
	p := r.Partition
	if p.Cleaned.To == 0 || !r.Agree() {
		return
	}
	values := map[int32]int64{} // by key: the log's last record so far, if that is a value
	slot, end := r.SlotAt(r.Local()), min(r.AgreedEnd(), p.Cleaned.To)
	for _, id := range p.Committed.Batches[p.Committed.After(p, r.Local()):] {
		b := &p.Batches[id]
		if b.Next > end {
			return
		}
		if p.Outcome(b) != logmodel.Committed || b.Transactional && p.Committed.Lost.Batches[id] {
			continue // its records neither are values nor delete any
		}
		for slot < len(r.Slots) && r.At(slot).Base < b.Base {
			slot++
		}
		hasBatch := slot < len(r.Slots) && r.Slots[slot].Batch == id
		for _, k := range p.Cleaned.Records[id] {
			isThere := hasBatch && c.tombstones.hasRecord(r, slot, k.Offset)
			switch {
			case k.Offset < r.Local():
			case k.Tombstone && !isThere:
				c.checkValueDeleted(r, values, k)
			case k.Tombstone:
				delete(values, k.Key)
			case isThere:
				values[k.Key] = k.Offset
			}
		}
	}
}

// checkValueDeleted takes a tombstone that a log lacks, and the values before it.
func (c *Checker) checkValueDeleted(
	r *logmodel.Replica, values map[int32]int64, tombstone logmodel.Keyed,
) {
	check, id := c.ledger.Compare(judge.I11), r.Partition.ID
	value, isBack := values[tombstone.Key]
	isMissed := !c.tombstones.removed[r][tombstone.Offset]
	if isBack && isMissed && isSuperseded(r.Partition, tombstone) {
		return // the later record replaces the value too
	}
	if delete(values, tombstone.Key); isBack && !check.Waives(judge.TombstoneMissed, isMissed) {
		check.Fail("P3", c.Did(r.Node.ID, "had this log"), "the deleted value %s is back on "+
			"broker %d, which lacks the tombstone %s", logmodel.RecordName(id, value), r.Node.ID,
			logmodel.RecordName(id, tombstone.Offset))
	}
}

// isSuperseded reports whether a later committed record has the key of k.
func isSuperseded(p *logmodel.Partition, k logmodel.Keyed) bool {
	isLater := func(x logmodel.Keyed) bool { return x.Key == k.Key && x.Offset > k.Offset }
	return slices.ContainsFunc(p.Committed.Batches, func(id int32) bool {
		return slices.ContainsFunc(p.Cleaned.Records[id], isLater) &&
			p.Outcome(&p.Batches[id]) == logmodel.Committed
	})
}
