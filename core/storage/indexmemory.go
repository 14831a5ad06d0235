package storage

import (
	"time"

	"github.com/lockstep/lockstep/core/invariant"
)

// The offset and time indexes of all logs share one limit. Past it the broker evicts the indexes
// that it can load again and has not used lately, and thins out the largest of the others. A thin
// index is still right; a read only passes more batches before it finds its own.

const (
	// indexBytes is that limit without a memory budget.
	indexBytes = 256 << 20
	// indexIdleAfter is how long a read protects an index from eviction.
	indexIdleAfter = 10 * time.Second

	// In memory, as opposed to the files.
	offsetEntryCost, timeEntryCost = 8, 16
)

// indexMemory counts the indexes of a broker's open logs.
type indexMemory struct {
	limit   int64 // 0: indexBytes
	bytes   int64
	counted []countedIndex // in no order but a repeatable one
	next    int            // where shrink continues
}

type countedIndex struct {
	log   *Log
	seg   *segment
	bytes int64
}

// LeastIndexInterval returns the index.interval.bytes with which the indexes of a segment of 1 GiB
// take half of a limit. So recovery, the cleaner and a copy can always build them.
func LeastIndexInterval(limit int64) int64 {
	if limit == 0 {
		return 0
	}
	return 1 << 30 * (offsetEntryCost + timeEntryCost) / (limit / 2)
}

func (s *segment) indexBytes() int64 {
	return int64(cap(s.index.entries)*offsetEntryCost + cap(s.times.entries)*timeEntryCost)
}

// useIndex is for a reader that has found a segment's indexes in memory, or has loaded them.
func (l *Log) useIndex(g *segment) {
	g.indexUsedAt = l.env.Loop.Now()
	l.countIndex(g)
}

// countIndex follows a change of a segment's indexes. It may shrink those of any log.
func (l *Log) countIndex(g *segment) {
	m := &l.recent.all.indexes
	if !l.isCounted || g.removed || !m.count(l, g) {
		return
	}
	limit := m.limit
	if limit == 0 {
		limit = int64(l.env.Buggify.Threshold("storage/index-bytes", indexBytes))
	}
	m.shrink(limit)
}

// count reports whether the segment's indexes have grown.
func (m *indexMemory) count(l *Log, g *segment) (hasGrown bool) {
	bytes := g.indexBytes()
	if bytes == 0 {
		g.uncountIndex()
		return false
	}
	if g.countedIn == nil {
		g.countedIn, g.countedAt = m, len(m.counted)
		m.counted = append(m.counted, countedIndex{log: l, seg: g})
	}
	c := &m.counted[g.countedAt]
	growth := bytes - c.bytes
	c.bytes, m.bytes = bytes, m.bytes+growth
	return growth > 0
}

func (s *segment) uncountIndex() {
	m := s.countedIn
	if m == nil {
		return
	}
	invariant.Check(m.counted[s.countedAt].seg == s, "the index of segment %d has moved", s.base)
	last := len(m.counted) - 1
	m.bytes -= m.counted[s.countedAt].bytes
	m.counted[last].seg.countedAt = s.countedAt
	m.counted[s.countedAt], m.counted[last] = m.counted[last], countedIndex{}
	m.counted, s.countedIn = m.counted[:last], nil
}

// shrink visits the indexes in turn, until they fit or a whole round has freed nothing.
func (m *indexMemory) shrink(limit int64) {
	for fruitless := 0; m.bytes > limit && fruitless < len(m.counted); m.next++ {
		m.next %= len(m.counted)
		c, before := m.counted[m.next], m.bytes
		switch l, g := c.log, c.seg; {
		case !l.mayShrinkIndex(g):
		case g != l.active && l.env.Loop.Now().Sub(g.indexUsedAt) >= indexIdleAfter:
			g.evictIndex()
		case c.bytes >= limit/int64(len(m.counted)):
			g.thinIndex()
			m.count(l, g)
		}
		if fruitless++; m.bytes < before {
			fruitless = 0
		}
	}
}

// mayShrinkIndex is false while the indexes may be on their way to their files, which must match
// each other. It is also false where entries mark the ends of corrupt ranges.
func (l *Log) mayShrinkIndex(g *segment) bool {
	isWritten := l.closed || l.truncator.pending > 0 || g.builds > 0 || g != l.active && !g.stored
	return !isWritten && len(g.corrupt) == 0 && !g.isTimeGuessed
}

// evictIndex is for an inactive segment whose files have its indexes.
func (s *segment) evictIndex() {
	s.indexed, s.index.entries, s.times.entries = false, nil, nil
	s.uncountIndex()
}

// thinIndex drops every second entry of the offset index, and spaces later entries to match. It
// keeps the last entry of each index.
//
// A truncation takes the largest timestamp up to an offset entry from the time index. So each
// remaining offset entry keeps the last time entry that is not after it.
func (s *segment) thinIndex() {
	old, oldTimes := s.index.entries, s.times.entries
	entries := make([]indexEntry, 0, (len(old)+1)/2)
	for i := (len(old) + 1) % 2; i < len(old); i += 2 {
		entries = append(entries, old[i])
	}
	times := make([]timeEntry, 0, min(len(oldTimes), len(entries)+1))
	next := entries // those at or after the time entry
	for i, t := range oldTimes {
		for len(next) > 0 && next[0].relative < t.relative {
			next = next[1:]
		}
		if i == len(oldTimes)-1 || len(next) > 0 && next[0].relative < oldTimes[i+1].relative {
			times = append(times, t)
		}
	}
	s.index.entries, s.times.entries = entries, times
	s.spacing = int32(s.size / int64(len(entries)+1))
}
