package logmodel

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/inspect"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// The model of a tiered log has all batches from the log start on, in both tiers. So the checkers
// of epochs, producers, transactions, retention and committed records need not know of tiers. Only
// those that read files begin at the local start.

// Local is the first offset that the log has on disk.
func (r *Replica) Local() int64 { return max(r.LocalStart, r.LogStart) }

// FirstLocal is the first slot that the log has on disk.
func (r *Replica) FirstLocal() int {
	if r.LocalStart <= r.LogStart {
		return r.First
	}
	return r.SlotAt(r.LocalStart)
}

// LocalStartOf returns the first offset that an open log has on disk.
func LocalStartOf(log inspect.Replica) int64 {
	if t, ok := log.(interface{ LocalStartOffset() int64 }); ok {
		return t.LocalStartOffset()
	}
	return log.LogStartOffset()
}

// parentOf is the batch after which a leader writes at an offset.
func (r *Replica) parentOf(base int64) int32 {
	if len(r.Slots) > 0 {
		return r.Last()
	}
	return r.Partition.Committed.At(r.Partition, base-1)
}

// batchBefore is the last batch of an epoch that ends at an offset or below it; none.
func (p *Partition) batchBefore(offset int64, epoch int32) int32 {
	for _, id := range slices.Backward(p.EpochLog(epoch).Batches) {
		if p.Batches[id].Next <= offset {
			return id
		}
	}
	return None
}

// addRemote puts the batches from an offset on in front of the log's first one. last is the batch
// before the end of a log that has no batch yet. A batch from localStart on is not remote: the log
// lacks it because compaction has removed it.
func (r *Replica) addRemote(from, localStart int64, last int32) {
	p := r.Partition
	if len(r.Slots) > 0 {
		last = r.At(0).Parent
	}
	var older []Slot
	for id := last; id >= 0 && p.Batches[id].Next > from; id = p.Batches[id].Parent {
		b := &p.Batches[id]
		if b.Gone && b.Base >= localStart {
			continue
		}
		older = append(older,
			Slot{Batch: id, Form: Form{b.CRC, b.Size}, Gone: b.Gone, Newest: b.MaxTimestamp})
	}
	if len(older) > 0 {
		slices.Reverse(older)
		r.Slots = append(older, r.Slots...)
		r.relink()
	}
}

// lastBelow is the log's last batch that ends at an offset or below it; none.
func (r *Replica) lastBelow(offset int64) int32 {
	if i := r.SlotAt(offset); i > 0 && r.Partition.Continues(r.At(i-1).Next, offset) {
		return r.Slots[i-1].Batch
	}
	return None
}

// adoptRemote completes the model of a recovered log with the part that its files lack.
func (c *Cluster) adoptRemote(r *Replica, logStart, localStart int64, last int32) {
	if r.Partition.Tier == nil {
		return
	}
	if r.addRemote(logStart, localStart, last); len(r.Slots) > 0 {
		r.startAt(max(logStart, r.At(0).Base))
		r.realign()
	}
}

// onTieredOpened takes the offsets of a log that its broker has opened. Its checkpoint may have an
// older log start offset than the model.
func (r *Replica) onTieredOpened(log inspect.Replica) {
	r.LocalStart = LocalStartOf(log) // compaction may have removed the first batches from there
	if r.Partition.Tier == nil {
		return
	}
	start, last := log.LogStartOffset(), int32(None)
	if len(r.Slots) == 0 && start < r.End {
		var epochs oracle.Epochs
		for _, e := range log.Epochs() {
			epochs = append(epochs, oracle.Epoch(e))
		}
		last = r.Partition.batchBefore(r.End, epochs.At(r.End-1))
	}
	r.addRemote(start, r.LocalStart, last)
	r.startAt(start)
	r.realign()
}

// RestorePoint returns the batch after which a follower continues in a RemoteStateRestored event;
// none if no batch ends there.
func (c *Cluster) RestorePoint(r *Replica, e *event.Event) int32 {
	p := r.Partition
	last := p.batchBefore(e.Offset, e.Epoch)
	if c.Open(r) == nil || last < 0 || !p.Continues(p.Batches[last].Next, e.Offset) {
		return None
	}
	return last
}

// onRemoteStateRestored takes a follower that has emptied its log, and continues after a remote
// segment. Its epochs and producers must be those of a log that has all batches up to there.
func (c *Cluster) onRemoteStateRestored(r *Replica, e *event.Event) bool {
	last := c.RestorePoint(r, e)
	if last == None {
		return false
	}
	r.clear(c.Open(r).LogStartOffset())
	r.End, r.Written, r.LocalStart = e.Offset, e.Offset, e.Offset
	r.restoredAt = e.Offset
	r.HighWatermark, r.Trusted = max(r.HighWatermark, e.Offset), e.Offset
	r.addRemote(r.LogStart, r.LocalStart, last)
	c.mark(r, dirtyLogStart|dirtyEpochs|dirtyHighWatermark)
	return true
}

// WalkRemote visits the remote copies of the batches between a log's start and its local start.
func (r *Replica) WalkRemote(visit func(oracle.Batch)) {
	if r.Partition.Tier == nil {
		return
	}
	for _, x := range r.Slots[r.First:r.FirstLocal()] {
		if c := r.Partition.Tier.CopyOf(x.Batch); c.Live > 0 {
			visit(c.Bytes)
		}
	}
}

// isRemoteOn reports whether a batch lies below the files of a tiered log.
func (c *Cluster) isRemoteOn(r *Replica, b *Batch) bool {
	if r.Partition.Tier == nil {
		return false
	}
	bases := c.SegmentBases(r)
	return len(bases) > 0 && b.Next <= bases[0]
}
