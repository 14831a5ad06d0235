package localstorage

import (
	"fmt"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I4: the leader epochs of a log's batches never go back, and its epoch cache says of each batch
// what the batch says. Only the end may have entries without batches, for leaders that wrote
// nothing yet.

// checkAppendEpoch compares a batch's epoch with the one before it.
func (c *Checker) checkAppendEpoch(r *logmodel.Replica, a logmodel.Append) {
	e := a.Event
	if a.Fit == logmodel.Misplaced || !r.BeginsEpoch(e.Epoch) {
		return
	}
	check := c.ledger.Compare(judge.I4)
	if n := len(r.Slots); n > 0 && r.At(n-1).Epoch > e.Epoch {
		check.Fail(r.Safety("P3"), c.Did(r.Node.ID, "appended it"),
			"broker %d appended %s in epoch %d after epoch %d", r.Node.ID,
			logmodel.RecordName(r.Partition.ID, e.Offset), e.Epoch, r.At(n-1).Epoch)
	}
}

// checkEpochs compares a log's epoch cache with its batches.
func (c *Checker) checkEpochs(r *logmodel.Replica, log inspect.Replica) {
	if r.Partition.Cleaned.To > 0 {
		c.checkEpochsOfCompacted(r, log)
		return
	}
	cache := log.Epochs()
	if !c.isMonotone(r, cache) {
		return
	}
	cache = c.passBefore(r, cache)
	n, last := 0, int32(none)
	for i := firstWithEpoch(r, cache); i < len(r.Slots); i++ {
		b := r.At(i)
		if b.Epoch == last || b.Epoch < 0 {
			continue
		}
		check := c.ledger.Compare(judge.I4)
		if n >= len(cache) || cache[n].Epoch != b.Epoch ||
			cache[n].Start != max(b.Base, r.LogStart) && (n > 0 || cache[n].Start > b.Base) {
			check.Fail(r.Safety("P3"), c.causeOfCache(r), "the leader epoch cache of %s "+
				"on broker %d lacks the entry for epoch %d at offset %d",
				r.Partition.ID, r.Node.ID, b.Epoch, b.Base)
			return
		}
		n, last = n+1, b.Epoch
	}
	for _, entry := range cache[n:] {
		if check := c.ledger.Compare(judge.I4); entry.Start < r.End {
			check.Fail(r.Safety("P3"), c.causeOfCache(r), "the leader epoch cache of %s "+
				"on broker %d has epoch %d at %d, where the log has none",
				r.Partition.ID, r.Node.ID, entry.Epoch, entry.Start)
			return
		}
	}
}

// passBefore leaves out the entry of the epoch that ended where the log starts. It may be known,
// and then is that of the last record that left the log there.
func (c *Checker) passBefore(r *logmodel.Replica, cache []storage.EpochEntry) []storage.EpochEntry {
	end := r.End
	if len(cache) > 1 {
		end = cache[1].Start
	}
	if len(cache) == 0 || cache[0].Start >= r.LogStart || end != r.LogStart {
		return cache
	}
	if r.HadDamagedSegment() {
		return cache[1:] // a log cannot notice a corrupt epoch below its start
	}
	check := c.ledger.Compare(judge.I4)
	if r.First > 0 && r.At(r.First-1).Epoch != cache[0].Epoch {
		check.Fail(r.Safety("P3"), c.causeOfCache(r), "the leader epoch cache of %s on "+
			"broker %d has epoch %d before the log start %d; the last record there had epoch %d",
			r.Partition.ID, r.Node.ID, cache[0].Epoch, r.LogStart, r.At(r.First-1).Epoch)
	}
	return cache[1:]
}

func (c *Checker) isMonotone(r *logmodel.Replica, cache []storage.EpochEntry) bool {
	for i := 1; i < len(cache); i++ {
		check := c.ledger.Compare(judge.I4)
		if cache[i].Epoch <= cache[i-1].Epoch || cache[i].Start <= cache[i-1].Start {
			check.Fail(r.Safety("P3"), c.causeOfCache(r), "the leader epoch cache of %s "+
				"on broker %d decreases at epoch %d", r.Partition.ID, r.Node.ID, cache[i].Epoch)
			return false
		}
	}
	return true
}

// causeOfCache is what changed the epochs of a log last: the cache is compared after each change.
func (c *Checker) causeOfCache(r *logmodel.Replica) string {
	for i := len(r.Partition.Removals) - 1; i >= 0; i-- {
		if m := &r.Partition.Removals[i]; m.Node == r.Node.ID && m.T >= r.Since {
			return m.String()
		}
	}
	if r.OpenedAt >= r.Since {
		return fmt.Sprintf("broker %d opened the log at %s", r.Node.ID, judge.Seconds(r.OpenedAt))
	}
	return fmt.Sprintf("broker %d took its role in epoch %d at %s", r.Node.ID, r.Epoch,
		judge.Seconds(r.Since))
}

// checkEpochsOfCompacted is checkEpochs for a log with gaps: the first batches of an epoch may be
// gone, or all.
func (c *Checker) checkEpochsOfCompacted(r *logmodel.Replica, log inspect.Replica) {
	cache := log.Epochs()
	if !c.isMonotone(r, cache) {
		return
	}
	n := 0
	for i := firstWithEpoch(r, cache); i < len(r.Slots); i++ {
		b := r.At(i)
		if r.Slots[i].Gone || b.Epoch < 0 || b.Base < r.LogStart {
			continue
		}
		for n+1 < len(cache) && cache[n+1].Start <= b.Base {
			n++
		}
		check := c.ledger.Compare(judge.I4)
		if len(cache) == 0 || cache[n].Start > b.Base || cache[n].Epoch != b.Epoch {
			check.Fail(r.Safety("P3"), c.causeOfCache(r),
				"the leader epoch cache of %s on broker %d does not have the batch at %d in "+
					"epoch %d",
				r.Partition.ID, r.Node.ID, b.Base, b.Epoch)
			return
		}
	}
}

// firstWithEpoch is the first slot whose epoch a log must know. A tiered log with an outdated log
// start offset need not know the epochs of remote records that the leader has deleted.
func firstWithEpoch(r *logmodel.Replica, cache []storage.EpochEntry) int {
	if r.Partition.Tier == nil {
		return r.First
	}
	from := min(r.Partition.Start, r.Local())
	if len(cache) > 0 {
		from = min(from, cache[0].Start)
	}
	return max(r.First, r.SlotAt(from))
}
