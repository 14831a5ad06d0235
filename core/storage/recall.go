package storage

import (
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// recall completes a replay up to an offset with the states in memory. A replay does not notice a
// corrupt batch below the log start, because a repair leaves a gap there.
func (u *rebuilder) recall(p *producers, upTo int64) {
	l := u.log
	known := knownBelow(l.producers.sorted(), math.MaxInt64, upTo)
	if u.isRunning {
		known = knownBelow(slices.Clone(u.remembered), 0, upTo)
	}
	p.recall(known, max(l.segments.first().base, l.logStart, p.replayed.skippedTo))
}

// replay is update for a batch on disk. It notes what recall needs.
func (s *producers) replay(b record.Batch) (AbortedTxn, bool) {
	if b.IsControl() {
		s.replayed.markers[b.ProducerID()] = b.BaseOffset()
	}
	return s.update(b)
}

// knownBelow is what is still true of producers when a log is cut at an offset. The states have seen
// every marker from exactFrom on, so a transaction stays open if its last batch lies between the two.
func knownBelow(all []ProducerState, exactFrom, offset int64) []ProducerState {
	known := all[:0]
	for _, p := range all {
		count := p.count
		for p.count > 0 && p.batches[p.count-1].LastOffset >= offset {
			p.count--
		}
		if p.count == 0 {
			continue
		}
		last := p.batches[p.count-1]
		if p.LastTimestamp = last.Timestamp; p.count < count || last.LastOffset < exactFrom {
			p.TxnFirstOffset = -1
		}
		known = append(known, p)
	}
	return known
}

// recall adds the producers whose last batch a replay has missed. The replay has seen every batch
// from start on. An earlier one may be corrupt, or deleted because the disk was full.
//
// Counter-example: the leader takes a batch, and its disk is full. It follows another leader for a moment,
// cuts its log, and deletes an old segment to make room. When it leads again the producer sends a batch
// once more whose answer was lost. Without its state the batch would be there twice.
func (s *producers) recall(known []ProducerState, start int64) {
	for i := range known {
		k := &known[i]
		last := k.batches[k.count-1].LastOffset
		p := s.states[k.ProducerID]
		switch {
		case last >= start:
		case p == nil:
			s.load(known[i : i+1])
		case p.Epoch <= k.Epoch && p.lastOffset() < last:
			k.TxnFirstOffset = p.TxnFirstOffset
			if at, hasMarker := s.replayed.markers[k.ProducerID]; hasMarker {
				k.CoordinatorEpoch = p.CoordinatorEpoch
				if at > last {
					k.LastTimestamp = p.LastTimestamp
				}
			}
			s.states[k.ProducerID] = k
		}
	}
}
