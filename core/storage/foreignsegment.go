package storage

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/record"
)

// A file with the name of a segment may hold valid batches of another log, or of the time before a
// compaction. Its first batch or its size shows that, and all of it then counts as corrupt.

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

// checkIdentity looks at the first batch of a segment whose index lets reads begin after it.
func (l *Log) checkIdentity(g *segment, done func(error)) {
	if len(g.index.entries) == 0 || g.sums.firstBatch == 0 || g.file == nil {
		done(nil)
		return
	}
	readHeader(g.file, func(h record.Header, bad, err error) {
		if err != nil || bad != nil || g.file == nil || !g.identity().rejects(h.CRC, 0) {
			done(err)
			return
		}
		none := func(record.Batch, int64) bool { return false }
		c := checkedScan{file: g.file, check: l.checkOf(g, g.base), end: g.size, visit: none}
		l.scanChecked(c, func(r scanResult) { // the header's CRC may be corrupt instead
			g.isForeign = errors.Is(r.err, errForeign)
			done(nil)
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
