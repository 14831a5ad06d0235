package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// A producer snapshot keeps a transaction open even if the cleaner later removes its records, and
// then its marker. A replay from that snapshot must end such a transaction itself.

// endCompacted follows a replay up to an offset. It ends the snapshot's open transactions that the
// cleaner has passed, and whose last batch is gone. The cleaner's checkpoint alone proves nothing,
// because it may be from another copy of the log.
func (u *rebuilder) endCompacted(p *producers, upTo int64, done func(error)) {
	l, from := u.log, p.replayed.from
	if l.cleaned <= max(from, l.logStart) {
		done(nil)
		return
	}
	all := slices.Clone(p.txns)
	sequence(len(all), func(i int, next func(error)) {
		t, state := all[i], p.get(all[i].producerID)
		last := state.lastOffset()
		if t.last >= 0 || last < t.first || last >= from {
			next(nil)
			return
		}
		u.lacksBatch(last, upTo, func(isGone bool, err error) {
			if isGone {
				state.TxnFirstOffset = -1
				p.txns = slices.DeleteFunc(p.txns, func(x openTxn) bool { return x == t })
			}
			next(err)
		})
	}, done)
}

// lacksBatch reports whether the log certainly has no batch with that last offset.
func (u *rebuilder) lacksBatch(last, upTo int64, done func(bool, error)) {
	l := u.log
	g := l.segments.floor(last)
	if last < l.logStart || g == nil {
		done(last < l.logStart, nil) // else it is remote
		return
	}
	r, isFound := replay{from: last, stopAt: last + 1}, false
	u.walk(&r, min(l.segmentEnd(g), upTo), func(record.Batch) { isFound = true }, func(err error) {
		done(err == nil && !isFound && r.isComplete() && !g.removed, err)
	})
}
