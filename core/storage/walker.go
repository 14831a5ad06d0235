package storage

import (
	"fmt"
	"math"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
)

// SpanKind is what a Walker has found in a part of a file.
type SpanKind uint8

const (
	// SpanValid is one valid batch.
	SpanValid SpanKind = iota
	// SpanCorrupt is invalid or unreadable bytes that no crash explains.
	SpanCorrupt
	// SpanTorn is invalid bytes from the durable offset on that look like an interrupted write: the
	// file ends within a batch, or a sector has only zeros.
	SpanTorn
)

// NoEnd is the end offset of a segment that no other segment follows.
const NoEnd = math.MaxInt64

// Span is a part of a segment file. The spans of a walk follow each other without a gap.
type Span struct {
	Kind     SpanKind
	Pos, End int64 // its bytes
	// From and To bound its offsets; To is exclusive. An invalid span has all offsets between the
	// valid batches around it, or up to WalkOptions.End.
	From, To int64
	Problem  error // why it is invalid

	// Header is that of the batch at Pos. In an invalid span it may be wrong, or zero.
	Header record.Header

	isCut       bool // the file ends within its first batch
	neighbours  []neighbour
	followsLone bool // at most one valid batch lies between it and the invalid span before
}

// WalkOptions describes a segment file to a Walker.
type WalkOptions struct {
	Size      int64 // of the file
	Base, End int64 // the file's offsets are in [Base, End)
	// Epochs are the leader epochs that the batches must have. They may be empty.
	Epochs []EpochEntry
	// MayLackEpochs allows rising epochs after the last one of Epochs.
	MayLackEpochs bool
	// Durable is an offset below which the log was fsynced, so no crash has torn a batch there.
	Durable int64
	// CompactedBelow is the offset below which compaction explains a gap between two batches.
	CompactedBelow int64

	pos         int64    // of the first batch to walk
	cachedBelow int64    // the offset from which batches must be read past the page cache
	chunk       int64    // bytes to read at a time; 0: scanChunk
	largest     int      // the size of the largest batch to believe in; 0: any
	misplaced   []uint32 // see segment.misplaced
	identity    identity
	closedSize  int64 // at a clean shutdown; 0: unknown. See searchAfter
	recovery    *recoveryRules
	isInline    bool // the bytes are so few that the loop checks them itself
}

// Walker divides a segment file into valid batches and invalid ranges. Log recovery, the running
// broker and `lockstepd verify` all use it, so they agree on what is corrupt.
//
// It does no I/O and touches no log, so it may run off the loop:
//
//	for r, more := w.Next(); more; r, more = w.Next() {
//		spans := w.Feed(file.ReadAt(r.Buf, r.Pos))
//	}
//
// It keeps invalid ranges small, so that two replicas with different corrupt batches in the same
// offsets can repair each other. walkerranges.go decides where a range begins and ends, and
// walkersearch.go finds the next valid batch.
type Walker struct {
	o      WalkOptions
	window window
	check  *SegmentCheck // of the batches after the last invalid range
	pos    int64         // of the next batch, or of the search for it

	// run has the latest valid batches. Their successors may still discredit them.
	run []placement
	// open is the invalid range before run, as long as its end is undecided.
	open   *Span
	search batchSearch

	spans      []Span // that Feed returns next
	loneAt     int64  // the position of an invalid span that would have followsLone; 0: none
	hasInvalid bool   // a range has begun, whether or not Feed has returned it
	isDone     bool
}

// NewWalker returns a Walker at the start of a file.
func NewWalker(o WalkOptions) *Walker {
	invariant.Check(0 <= o.pos && o.pos <= o.Size, "walk from byte %d of %d", o.pos, o.Size)
	w := &Walker{o: o, pos: o.pos, window: newWindow(&o), isDone: o.pos == o.Size}
	w.spans = make([]Span, 0, min((o.Size-o.pos)/256, 16))
	w.search.patience = 4*o.Size + 64*scanChunk
	w.checkFrom(o.Base)
	return w
}

// checkFrom forgets the batches so far, and expects one at the offset next or later.
func (w *Walker) checkFrom(next int64) {
	w.check = NewSegmentCheck(next, w.o.End, w.o.Epochs)
	if w.o.MayLackEpochs {
		w.check.AllowLaterEpochs()
	}
}

// Next returns the read that the walk needs, or false after the last span.
func (w *Walker) Next() (r WalkRead, more bool) {
	if w.isDone {
		return WalkRead{}, false
	}
	return w.window.nextRead(w.pos), true
}

// Feed takes the result of that read. An error means that the bytes are unreadable; the end of the
// file is none. Feed returns the spans that are decided now. They are valid until its next call.
func (w *Walker) Feed(n int, err error) []Span {
	w.window.onRead(n, err)
	w.spans = w.spans[:0]
	for hasBytes := true; hasBytes && w.pos < w.o.Size; {
		if w.search.isRunning {
			hasBytes = w.searchBatch()
		} else {
			hasBytes = w.takeBatch()
		}
	}
	if w.pos >= w.o.Size {
		w.finish()
	}
	return w.spans
}

// takeBatch accepts or rejects the batch at w.pos. It returns false if it has to wait for a read.
func (w *Walker) takeBatch() (hasBytes bool) {
	c, hasBytes := w.candidateAt(w.pos)
	expected := w.check.next
	if !hasBytes || !w.window.mayUse(max(expected, c.header.LastOffset())) {
		return false
	}
	if w.o.identity.rejectsCandidate(&c, w.pos) {
		w.rejectFile()
		return true
	}
	if c.problem != nil {
		if !w.examineEnd(&c) {
			return false
		}
		w.reject(&c, c.describe(expected), w.check.End() != nil)
		return true
	}
	if w.o.End == NoEnd && c.header.LastOffset()-w.o.Base > math.MaxInt32 {
		w.reject(&c, fmt.Errorf("%w: a batch at offset %d is too far from its segment's base",
			ErrCorrupt, c.header.BaseOffset), false)
		return true
	}
	blamesLast, problem := w.o.recovery.checkEpoch(w, &c.header)
	if problem == nil {
		problem = w.check.addHeader(c.bytes)
		blamesLast = w.check.blamesLast
	}
	if problem != nil {
		w.reject(&c, problem, blamesLast)
		return true
	}
	w.accept(w.place(&c.header, expected))
	w.pos += int64(c.header.Size)
	return true
}
