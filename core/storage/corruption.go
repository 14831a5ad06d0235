package storage

import (
	"fmt"
	"math"
	"path"
	"slices"

	"github.com/lockstep/lockstep/core/event"
)

// A reader that meets corrupt bytes calls Suspect. The log then inspects the segment (inspect.go),
// and refuses to read the ranges that it finds until Repair has replaced them (repair.go). The
// ranges are only in memory: after a restart recovery, a reader or the scrubber finds them again.

// corruption is what a log knows about its corrupt records.
type corruption struct {
	log      *Log
	segments []*segment // that have corrupt ranges, or had some when they left the log
	onFound  func(ranges int)
}

// corruptRange is a part of a segment file that has no valid batch.
type corruptRange struct {
	from, to int64 // the offsets between the valid batches before and after it
	pos, end int64 // its bytes
	why      error

	neighbours  []neighbour
	followsLone bool // see Span
}

func rangeOf(s *Span) corruptRange {
	return corruptRange{s.From, s.To, s.Pos, s.End, s.Problem, s.neighbours, s.followsLone}
}

// OffsetRange is the offsets from From to just before To.
type OffsetRange struct{ From, To int64 }

// OnCorruption has the log call f whenever it finds corrupt ranges that it did not know.
// It calls f at once for those that it has found since it was opened.
func (l *Log) OnCorruption(f func(ranges int)) {
	isFirst := l.corruption.onFound == nil
	l.corruption.onFound = f
	if known := len(l.CorruptRanges()); isFirst && known > 0 {
		f(known)
	}
}

// CorruptRanges returns the offsets that the log cannot read, in order.
func (l *Log) CorruptRanges() (all []OffsetRange) {
	for _, g := range l.corruption.current() {
		for _, r := range g.corrupt {
			all = append(all, OffsetRange{r.from, r.to})
		}
	}
	return all
}

// ValidUpTo returns the offset at which a read of the offsets [from, to) stops at the latest,
// because a corrupt range begins there. An empty result says nothing about later offsets.
func (l *Log) ValidUpTo(from, to int64) int64 {
	r := ReadRequest{Offset: from, UpTo: to}
	if l.corruption.avoid(&r) != nil {
		return from
	}
	return r.UpTo
}

// current returns the segments of the log that have corrupt ranges, oldest first.
func (c *corruption) current() []*segment {
	c.segments = slices.DeleteFunc(c.segments, func(g *segment) bool {
		return g.removed || len(g.corrupt) == 0
	})
	return c.segments
}

// Suspect has the log inspect the segment that holds offset, in the background. It does nothing if
// that is pending already, or if the offset is known to be corrupt.
func (l *Log) Suspect(offset int64) {
	if g := l.segments.floor(offset); g != nil {
		if r := g.corruptAfter(offset); r == nil || r.from > offset {
			l.inspector.suspect(g)
		}
	}
}

// set takes the result of an inspection, or of recovery.
func (c *corruption) set(g *segment, found []corruptRange) {
	l := c.log
	known := g.corrupt
	g.corrupt, g.bypassesCache = found, g.bypassesCache && len(found) > 0
	if g.bypassesCache && !l.needsCopy(g.base) {
		l.unsendable = g // sendfile reads through the page cache
	}
	if !slices.Contains(c.segments, g) {
		at := slices.IndexFunc(c.segments, func(o *segment) bool { return o.base > g.base })
		if at < 0 {
			at = len(c.segments)
		}
		c.segments = slices.Insert(c.segments, at, g)
	}
	news := 0
	for _, r := range found {
		if slices.ContainsFunc(known, func(k corruptRange) bool { return k.pos == r.pos }) {
			continue
		}
		news++
		l.emitRange(event.RecordsCorrupt, r, fmt.Sprintf("%s, bytes %d to %d: %v",
			l.fullPath(l.pathOf(g.base, logSuffix)), r.pos, r.end-1, r.why))
	}
	if news > 0 && c.onFound != nil {
		c.onFound(news)
	}
}

// compactedBelow is the offset below which compaction would explain a gap. A follower copies its
// leader's gaps, so the log's own cleanings are not enough to tell.
func (l *Log) compactedBelow() int64 {
	if l.config.Compact {
		return math.MaxInt64
	}
	return max(l.cleaned, l.onceCleaned)
}

// forgetFrom follows a truncation within a segment.
func (c *corruption) forgetFrom(g *segment, offset int64) {
	at := slices.IndexFunc(g.corrupt, func(r corruptRange) bool { return r.to > offset })
	if at < 0 {
		return
	}
	from := g.corrupt[at].from
	if g.corrupt = g.corrupt[:at]; from < offset {
		c.log.inspector.suspect(g)
	}
}

// corruptAfter returns the first corrupt range that has offset or lies after it, or nil.
func (s *segment) corruptAfter(offset int64) *corruptRange {
	for i := range s.corrupt {
		if s.corrupt[i].to > offset {
			return &s.corrupt[i]
		}
	}
	return nil
}

// validAround narrows the positions [pos, end) of a segment to the valid batches around offset.
func (s *segment) validAround(offset, pos, end int64) (int64, int64) {
	for _, r := range s.corrupt {
		if r.to > offset {
			return pos, min(end, r.pos)
		}
		pos = max(pos, r.end)
	}
	return pos, end
}

// avoid ends a read before the next corrupt range. It fails if the read begins in one.
func (c *corruption) avoid(r *ReadRequest) error {
	for _, g := range c.current() {
		switch bad := g.corruptAfter(r.Offset); {
		case bad == nil:
		case bad.from <= r.Offset && r.Offset < r.UpTo:
			return fmt.Errorf("%w: %s has no valid batch for offsets %d to %d", ErrCorrupt,
				c.log.pathOf(g.base, logSuffix), bad.from, bad.to-1)
		default:
			r.UpTo = min(r.UpTo, bad.from)
		}
	}
	return nil
}

func (l *Log) emitRange(kind event.Kind, r corruptRange, note string) {
	l.env.Event.Emit(&event.Event{
		Kind: kind, Partition: l.partition, TopicID: l.topicID, Peer: -1, Epoch: -1,
		Offset: r.from, Len: r.to - r.from, Note: note,
	})
}

// fullPath is the path of a file as an operator finds it.
func (l *Log) fullPath(name string) string {
	if l.home == nil {
		return name
	}
	return path.Join(l.home.Path, name)
}
