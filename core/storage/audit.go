package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
)

// audit asserts that a compaction removes only what it may. It compares each batch with what the
// sieve has left of it, and uses neither the offset map nor cleanTxns. It holds every key of the
// log, so it is costly. Like the sieve, it runs off the loop.
type audit struct {
	name      string
	aborted   []AbortedTxn
	removable int64 // see Log.RemovableBelow
	nowMs     int64
	isBlind   bool // a batch was unreadable, or the transaction index contradicts itself

	latest   map[string]int64 // by key: the highest offset so far
	removed  map[string]int64 // by key: the highest offset that was removed as superseded
	markerAt map[int64]int64  // by producer: its last marker so far
	hasData  map[int64]bool   // by producer: records stay that its next marker ends
	scratch  record.Scratch
}

// newAudit returns nil unless the costly assertions run.
func newAudit(c *cleaning) *audit {
	l := c.log
	if !l.env.Buggify.Costly() {
		return nil
	}
	a := &audit{
		name: l.partition.String(), aborted: l.AbortedTxns(l.segments.first().base, c.upTo),
		removable: l.RemovableBelow(), nowMs: c.nowMs,
		latest: map[string]int64{}, removed: map[string]int64{},
		markerAt: map[int64]int64{}, hasData: map[int64]bool{},
	}
	ends := map[int64]int64{}
	for _, t := range a.aborted {
		end, isKnown := ends[t.ProducerID]
		a.isBlind = a.isBlind || isKnown && t.FirstOffset <= end
		ends[t.ProducerID] = t.LastOffset
	}
	return a
}

// compare takes a batch, and the bytes that replace it. a may be nil.
func (a *audit) compare(b record.Batch, out []byte, keyLimit int) {
	if a == nil || a.isBlind {
		return
	}
	kept := map[int64]bool{}
	if left, _, err := record.Parse(out); err == nil {
		a.each(left, keyLimit, func(offset int64, _ record.Record) { kept[offset] = true })
	}
	switch {
	case a.isBlind:
	case b.IsControl():
		a.compareMarker(b, len(kept) > 0)
	case a.abortOf(b) != nil:
		at, hasEnded := a.markerAt[b.ProducerID()]
		a.isBlind = hasEnded && at >= a.abortOf(b).FirstOffset
		a.assert(len(kept) == 0, b.BaseOffset(), "keeps an aborted record")
	default:
		a.compareRecords(b, kept, keyLimit)
	}
}

func (a *audit) each(b record.Batch, keyLimit int, f func(offset int64, r record.Record)) {
	err := b.Skim(&a.scratch, keyLimit, func(r record.Record) error {
		f(b.BaseOffset()+int64(r.OffsetDelta), r)
		return nil
	})
	a.isBlind = a.isBlind || err != nil
}

func (a *audit) abortOf(b record.Batch) *AbortedTxn {
	at := slices.IndexFunc(a.aborted, func(t AbortedTxn) bool {
		return t.ProducerID == b.ProducerID() && t.FirstOffset <= b.LastOffset() &&
			b.LastOffset() < t.LastOffset
	})
	if at < 0 || !b.IsTransactional() {
		return nil
	}
	return &a.aborted[at]
}

func (a *audit) compareMarker(b record.Batch, stays bool) {
	m, ok := record.ParseMarker(b)
	if !ok {
		return
	}
	id, offset := b.ProducerID(), b.BaseOffset()
	a.assert(stays || a.isDue(b, offset), offset, "removes a marker too early")
	a.assert(stays || !m.Commit || !a.hasData[id], offset, "removes a marker before its records")
	a.markerAt[id], a.hasData[id] = offset, false
}

func (a *audit) compareRecords(b record.Batch, kept map[int64]bool, keyLimit int) {
	if b.IsTransactional() && len(kept) > 0 {
		a.hasData[b.ProducerID()] = true
	}
	a.each(b, keyLimit, func(offset int64, r record.Record) {
		if r.Key == nil {
			return
		}
		key := string(r.Key)
		a.latest[key] = max(a.latest[key], offset)
		if !kept[offset] && (r.Value != nil || !a.isDue(b, offset)) {
			a.removed[key] = max(a.removed[key], offset)
		}
	})
}

// isDue reports whether neither a consumer nor a replica needs a tombstone or marker any more.
func (a *audit) isDue(b record.Batch, offset int64) bool {
	return b.HasDeleteHorizon() && b.DeleteHorizon() <= a.nowMs && offset < a.removable
}

// skip takes a batch that the sieve could not read. a may be nil.
func (a *audit) skip() {
	if a != nil {
		a.isBlind = true
	}
}

// conclude runs when the sieve has seen every record that the offset map has. a may be nil.
func (a *audit) conclude() {
	if a == nil {
		return
	}
	lost := int64(-1)
	for key, offset := range a.removed { // order: a maximum
		if a.latest[key] <= offset {
			lost = max(lost, offset)
		}
	}
	a.assert(lost < 0, lost, "removes the last record of a key")
}

func (a *audit) assert(ok bool, offset int64, broken string) {
	if !ok && !a.isBlind {
		invariant.Check(false, "%s: the cleaner %s, at offset %d", a.name, broken, offset)
	}
}
