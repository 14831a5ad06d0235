package storage

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"math/bits"

	"github.com/lockstep/lockstep/core/record"
)

// A file with the name of a segment may hold valid batches of another log, or of the time before a
// compaction. Its first batch, its last batch or its size shows that, and all of it then counts as
// corrupt.

var errForeign = fmt.Errorf("%w: the file is not the one that the log has written", ErrCorrupt)

// identity tells a segment's file from others. The zero value accepts any.
type identity struct {
	firstBatch uint32 // its CRC
	isForeign  bool
}

func (s *segment) identity() identity { return identity{s.sums.firstBatch, s.isForeign} }

// rejects takes the CRC and the position of a batch.
func (id identity) rejects(crc uint32, pos int64) bool {
	return id.isForeign || pos == 0 && id.firstBatch != 0 && id.firstBatch != crc
}

// rejectsCandidate also knows another file by the header of a first batch with a wrong CRC. A log
// whose active file is overwritten keeps writing at its own positions, and so breaks that batch.
func (id identity) rejectsCandidate(c *candidate, pos int64) bool {
	if id.isForeign || !id.rejects(c.header.CRC, pos) {
		return id.isForeign
	}
	return c.problem == nil || c.problem == errCRC && !mayBeCorruptCopy(c, id.firstBatch)
}

// mayBeCorruptCopy reports whether corruption explains why a batch lacks the CRC that it should
// have in its header. The rest of its segment then stays readable.
func mayBeCorruptCopy(c *candidate, want uint32) bool {
	const crcEnd = 21 // the attributes follow, and their first byte is unused
	h := &c.header
	zeroed := bits.TrailingZeros32(h.CRC) &^ 7
	return h.IsLegacy() || differInOneBit(int64(h.CRC), int64(want)) ||
		h.CRC>>zeroed == want>>zeroed || // zeros begin within the field
		c.bytes[crcEnd] != 0 || // other bytes pass its end
		crc32.Checksum(c.bytes[crcEnd:], castagnoli) == want // only the field is wrong
}

// checkIdentity looks at the first batch of a segment whose index lets reads begin after it.
func (l *Log) checkIdentity(g *segment, done func(error)) {
	if len(g.index.entries) == 0 || g.sums.firstBatch == 0 || g.file == nil {
		done(nil)
		return
	}
	readHeader(g.file, 0, func(h record.Header, bad, err error) {
		if err != nil || bad != nil || g.file == nil || !g.identity().rejects(h.CRC, 0) {
			done(err)
			return
		}
		j := newJob(l, g, anyLog)
		visit := func(s *Span) bool { // the header's CRC may be corrupt instead
			g.isForeign = s.Problem == errForeign
			return false
		}
		j.walk(g, walkOptions(l, g, g.size, NoEnd), visit, func(error) { done(nil) })
	})
}

// lastBatch has the size and the CRC of a segment's last batch. Zero means that they are not known.
//
// Two versions of a compacted segment can have the same size and first batch, if the records have
// one size and each compaction removes as many as it takes from the next segment.
type lastBatch batchSum

var errOtherVersion = errors.New("it ends with another batch than the log has written")

// compareLastBatch reads one header of a rewritten segment at the start. The replica could
// otherwise lead with an earlier version, or compact it, before the scrubber compares its sum.
func (r *logReader) compareLastBatch(i int, done func(error)) {
	l, g, found := r.log, r.all[i], &r.found.Segments[i]
	want := g.sums.lastBatch
	if want.size == 0 || want.size > g.size || found.IsShort || found.IsOther {
		done(nil)
		return
	}
	readHeader(g.file, g.size-want.size, func(h record.Header, bad, err error) {
		if err != nil || bad == nil && h.CRC == want.hash {
			done(err)
			return
		}
		endsWithOther := false
		visit := func(s *Span) bool { // the header may be corrupt instead
			endsWithOther = s.Kind == SpanValid && s.Header.CRC != want.hash
			return true
		}
		o := walkOptions(l, g, g.size, NoEnd)
		o.CompactedBelow, o.largest = math.MaxInt64, 0
		r.walk(g, o, visit, func(err error) {
			if r.suspects = append(r.suspects, g); endsWithOther {
				g.isForeign, found.IsOther = true, true
				l.reportFile(l.pathOf(g.base, logSuffix), errOtherVersion)
			}
			done(err)
		})
	})
}

// rejectFile ends a walk with one corrupt span.
func (w *Walker) rejectFile() {
	w.spans = append(w.spans, Span{
		Kind: SpanCorrupt, Pos: w.o.pos, End: w.o.Size, From: w.o.Base, To: w.o.End,
		Problem: errForeign,
	})
	w.pos, w.open, w.hasInvalid = w.o.Size, nil, true
}
