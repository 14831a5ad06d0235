package check

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/oracle"
)

// The model of a tiered log has all batches from the log start on, in both tiers. So the checkers
// of epochs, producers, transactions, retention and committed records need not know of tiers. Only
// those that read files begin at the local start.

// local is the first offset that the log has on disk.
func (r *replica) local() int64 { return max(r.localStart, r.logStart) }

// firstLocal is the first slot that the log has on disk.
func (r *replica) firstLocal() int {
	if r.localStart <= r.logStart {
		return r.first
	}
	return r.slotAt(r.localStart)
}

// firstWithEpoch is the first slot whose epoch a log must know. A tiered log with an outdated log
// start offset need not know the epochs of remote records that the leader has deleted.
func (r *replica) firstWithEpoch(cache []storage.EpochEntry) int {
	if r.part.tier == nil {
		return r.first
	}
	from := min(r.part.start, r.local())
	if len(cache) > 0 {
		from = min(from, cache[0].Start)
	}
	return max(r.first, r.slotAt(from))
}

func localStartOf(log Replica) int64 {
	if tiered, ok := log.(interface{ LocalStartOffset() int64 }); ok {
		return tiered.LocalStartOffset()
	}
	return log.LogStartOffset()
}

// parentOf is the batch after which a leader writes at an offset.
func (r *replica) parentOf(base int64) int32 {
	if len(r.slots) > 0 {
		return r.last()
	}
	return r.part.committed.at(r.part, base-1)
}

// batchBefore is the last batch of an epoch that ends at an offset or below it; none.
func (p *partition) batchBefore(offset int64, epoch int32) int32 {
	for _, id := range slices.Backward(p.epochLog(epoch).batches) {
		if p.batches[id].next <= offset {
			return id
		}
	}
	return none
}

// addRemote puts the batches from an offset on in front of the log's first one. last is the batch
// before the end of a log that has no batch yet. A batch from localStart on is not remote: the log
// lacks it because compaction has removed it.
func (r *replica) addRemote(from, localStart int64, last int32) {
	p := r.part
	if len(r.slots) > 0 {
		last = r.at(0).parent
	}
	var older []slot
	for id := last; id >= 0 && p.batches[id].next > from; id = p.batches[id].parent {
		b := &p.batches[id]
		if b.gone && b.base >= localStart {
			continue
		}
		older = append(older,
			slot{batch: id, form: form{b.crc, b.size}, gone: b.gone, newest: b.maxTimestamp})
	}
	if len(older) > 0 {
		slices.Reverse(older)
		r.slots = append(older, r.slots...)
		r.relink()
	}
}

// lastBelow is the log's last batch that ends at an offset or below it; none.
func (r *replica) lastBelow(offset int64) int32 {
	if i := r.slotAt(offset); i > 0 && r.part.continues(r.at(i-1).next, offset) {
		return r.slots[i-1].batch
	}
	return none
}

// adoptRemote completes the model of a recovered log with the part that its files lack.
func (s *State) adoptRemote(r *replica, logStart, localStart int64, last int32) {
	if r.part.tier == nil {
		return
	}
	if r.addRemote(logStart, localStart, last); len(r.slots) > 0 {
		r.startAt(max(logStart, r.at(0).base))
		r.realign()
	}
}

// onTieredOpened takes the offsets of a log that its broker has opened. Its checkpoint may have an
// older log start offset than the model.
func (s *State) onTieredOpened(r *replica, log Replica) {
	r.localStart = localStartOf(log) // compaction may have removed the first batches from there
	if r.part.tier == nil {
		return
	}
	start, last := log.LogStartOffset(), int32(none)
	if len(r.slots) == 0 && start < r.end {
		var epochs oracle.Epochs
		for _, e := range log.Epochs() {
			epochs = append(epochs, oracle.Epoch(e))
		}
		last = r.part.batchBefore(r.end, epochs.At(r.end-1))
	}
	r.addRemote(start, r.localStart, last)
	r.startAt(start)
	r.realign()
	s.checkTieredStart(r, start, "opened the log")
	s.checkFirstSegment(r, log)
	s.checkCopied(r, max(start, r.part.tier.forfeitedTo), r.localStart, "opened the log")
}

// onRemoteStateRestored takes a follower that has emptied its log, and continues after a remote
// segment. Its epochs and producers must be those of a log that has all batches up to there.
func (s *State) onRemoteStateRestored(r *replica, e *event.Event) {
	p, log := r.part, s.open(r)
	act := fmt.Sprintf("continued after a remote segment, at offset %d,", e.Offset)
	last := p.batchBefore(e.Offset, e.Epoch)
	s.compared(judge.I39)
	if log == nil || last < 0 || !p.continues(p.batches[last].next, e.Offset) {
		s.violate("P13", "I39", s.did(r.node.id, act), "broker %d continues %s at %d after epoch %d, "+
			"but no batch of that epoch ends there", r.node.id, p.id, e.Offset, e.Epoch)
		return
	}
	r.clear(log.LogStartOffset())
	r.end, r.written, r.localStart = e.Offset, e.Offset, e.Offset
	r.hw, r.trusted = max(r.hw, e.Offset), e.Offset
	r.addRemote(r.logStart, r.localStart, last)
	s.checkCopied(r, r.logStart, e.Offset, act)
	s.checkPrefix(r)
	s.checkProducerState(r, log, !log.IsRebuilding())
	s.mark(r, dirtyLogStart|dirtyEpochs|dirtyHighWatermark)
}

// walkRemote visits the remote copies of the batches between a log's start and its local start.
func (r *replica) walkRemote(visit func(oracle.Batch)) {
	if r.part.tier == nil {
		return
	}
	for _, x := range r.slots[r.first:r.firstLocal()] {
		if c := r.part.tier.copyOf(x.batch); c.live > 0 {
			visit(c.bytes)
		}
	}
}

// isRemoteOn reports whether a batch lies below the files of a tiered log.
func (s *State) isRemoteOn(r *replica, b *batch) bool {
	if r.part.tier == nil {
		return false
	}
	bases := s.segmentBases(r)
	return len(bases) > 0 && b.next <= bases[0]
}

// segmentBases are the base offsets of a log's segment files, in order.
func (s *State) segmentBases(r *replica) (bases []int64) {
	for _, name := range s.in.Files(r.node.id, r.part.topicID, r.part.dir) {
		if base, ok := segmentBase(name, r.part.dir); ok {
			bases = append(bases, base)
		}
	}
	return bases
}
