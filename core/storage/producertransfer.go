package storage

import (
	"errors"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/record"
)

// A replica that starts at its leader's log start offset has not seen the batches before it. It
// gets the producers' state at that offset from the leader.

// snapshotPause delays a result without a snapshot, so that the caller may try again at once.
const snapshotPause = 5 * time.Millisecond

// LacksProducers reports whether the log is empty after an offset above 0, and has no record of the
// producers before that offset.
func (l *Log) LacksProducers() bool {
	return l.isBare() && !slices.Contains(l.snapshots.offsets, l.next)
}

func (l *Log) isBare() bool {
	return l.keepProducers && l.next > 0 && l.next == l.segments.first().base &&
		l.producers.isEmpty() && !l.rebuilder.isRunning
}

// AdoptProducers gives an empty log the producers of a snapshot. It ignores a snapshot that does
// not fit, and does nothing if the log knows producers.
func (l *Log) AdoptProducers(snapshot []byte) {
	all, err := parseSnapshot(snapshot)
	if err != nil || l.down() != nil || !l.isBare() || checkBelow(all, l.next) != nil {
		return
	}
	offset, content := l.next, slices.Clone(snapshot)
	l.producers.load(all)
	l.countProducers(0)
	l.pipeline.queueAlone("adopt producers", func(next func(error)) {
		l.snapshots.save(offset, content, next)
	}, func(error) {}) // the log reports a failure itself
}

// StartWithBatch moves the start of an empty log back to the batch that has its log start offset.
// The log keeps its producers. Otherwise as TruncateFullyAndStartAt.
func (l *Log) StartWithBatch(base int64, done func(error)) {
	all := l.Producers()
	if l.TruncateFullyAndStartAt(base, done); len(all) > 0 {
		l.AdoptProducers(marshalSnapshot(all))
	}
}

// ProducerSnapshotAt derives the producers from the batches that end at or below a committed
// offset. The log's memory stands in for the batches that are corrupt or gone. The snapshot is nil
// if the batches are remote. The error is ErrTruncated while the log is truncated or moved, loses a
// segment, or rebuilds its producers. done runs in a later turn.
func (l *Log) ProducerSnapshotAt(offset int64, done func(snapshot []byte, err error)) {
	j, p := newJob(l, nil, steadyLog), producers{states: map[int64]*ProducerState{}}
	if err := j.checkForCaller(nil); err != nil || offset < l.segments.first().base {
		l.env.Loop.AfterFunc(snapshotPause, func() { done(nil, err) })
		return
	}
	first := l.segments.first().base
	replay := func(next func(error)) {
		l.rebuilder.beginReplay(&p, offset, func(err error) {
			if err != nil || j.isStale() || p.replayed.from >= offset {
				next(err)
				return
			}
			// The offset may lie within a batch, which a walk up to it would take for corrupt.
			p.replayed.stopAt = offset
			l.rebuilder.walkProducers(&p, min(l.segmentEnd(l.segments.floor(offset-1)), l.written),
				func(b record.Batch) { p.update(b) }, next)
		})
	}
	task := func(next func(error)) {
		replay(func(err error) {
			if errors.Is(err, ErrOffline) && j.isStale() {
				err = nil // the log was closed, which is no failure of its disk
			}
			next(err)
		})
	}
	steps(func(err error) {
		// The snapshot that stands for a deleted segment may be behind this task in the queue.
		if err = j.checkForCaller(err); err == nil && l.segments.first().base != first {
			err = ErrTruncated
		}
		if err != nil {
			done(nil, err)
			return
		}
		// Compaction removes a committed marker once no record of its transaction is left, and a
		// snapshot may still have that transaction open. Only the live states can tell.
		if offset < l.compactedBelow() {
			p.forgetOpen()
		}
		p.fillFrom(&l.producers, offset)
		done(marshalSnapshot(p.sorted()), nil)
	},
		l.pipeline.await, // a snapshot may be on its way to the disk
		func(next func(error)) { l.upkeep.queue("producer snapshot", task, next) })
}

// fillFrom corrects the states of a replay up to an offset with the log's live states, which have
// seen the batches that the replay has missed. It does not update s.txns.
//
// Counter-example without it: 1. A batch below the log start is corrupt, so no repair brings it
// back. 2. A new replica gets no state of its producer. 3. That replica leads, and appends a retry.
//
// The live states lack a batch that five later ones have displaced, and a transaction whose marker
// is committed. The new replica fetches the five and that marker before it may lead. The result
// lacks an epoch that only a missed marker has bumped, because the states have no marker's offset.
func (s *producers) fillFrom(live *producers, offset int64) {
	for _, p := range s.states { // order: independent updates
		if !s.replayed.isComplete() && p.lastOffset() < s.replayed.skippedTo {
			p.TxnFirstOffset = -1 // the replay may have skipped its marker
		}
	}
	exactFrom := live.replayed.skippedTo
	for _, k := range knownBelow(live.sorted(), exactFrom, offset) {
		if p := s.get(k.ProducerID); p.Epoch <= k.Epoch && p.lastOffset() < k.lastOffset() {
			k.TxnFirstOffset = p.TxnFirstOffset
			k.LastTimestamp = max(k.LastTimestamp, p.LastTimestamp)
			s.states[k.ProducerID] = &k
		}
	}
	for _, t := range live.txns {
		p := s.get(t.producerID)
		if exactFrom <= t.first && t.first <= p.lastOffset() && (t.last < 0 || t.last >= offset) {
			p.TxnFirstOffset = t.first
		}
	}
}
