package storage

import (
	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kerr"
)

// ReadRequest asks for the batches from the one that holds Offset.
type ReadRequest struct {
	Offset   int64
	MaxBytes int
	// UpTo is exclusive; what is answered ends with a batch that ends at or below it.
	UpTo int64
	// MinOneBatch: the first batch is answered even if it is larger than MaxBytes (KIP-74).
	MinOneBatch bool
	// Exact: the slice's NextOffset is where its last batch ends, though less may be read at once.
	Exact bool
	// Verify: batches that come from the disk are validated, and returned in memory. A corrupt first
	// batch is an error that wraps ErrCorrupt.
	Verify bool
	// ForConsumer implies Verify, unless the batches were appended in the last seconds. There may be
	// thousands of such reads, so the verified ones share their memory.
	ForConsumer bool
}

// Slice is whole batches of a log, perhaps none. What it refers to stays readable until Release.
type Slice struct {
	Chunks []network.Chunk
	Len    int // bytes
	// FirstOffset is the first batch's base, which may be below the offset asked for. NextOffset is
	// where the last batch ends; of a read from disk perhaps only where some earlier one does.
	FirstOffset, NextOffset int64
	// UpperBound is above every offset in the slice, perhaps far: the transactions that overlap [offset asked for, UpperBound)
	// are those that a reader of the slice may meet.
	UpperBound int64

	frames []*network.Frame
	files  []disk.File
}

// Release ends the use of the chunks. Call it once, also for an empty slice. Its memory serves the next ReadInto.
func (s *Slice) Release() {
	for _, f := range s.frames {
		f.Release()
	}
	for _, f := range s.files {
		f.Close()
	}
	clear(s.Chunks)
	clear(s.frames)
	clear(s.files)
	*s = Slice{Chunks: s.Chunks[:0], frames: s.frames[:0], files: s.files[:0]}
}

// Read answers at once when memory knows the positions: recent batches. Else it answers ErrPending and calls
// done in a later turn; a nil done asks memory only. Below the high watermark it gives regions of
// files, above it memory: what is there may yet be truncated and written anew.
//
// An offset at the end, or not below UpTo, gives an empty slice; one outside [local start, log end] OFFSET_OUT_OF_RANGE.
// A read ends before a range that is known to be corrupt, and fails with ErrCorrupt within it.
func (l *Log) Read(r ReadRequest, done func(Slice, error)) (Slice, error) {
	var s Slice
	err := l.ReadInto(&s, r)
	if err == ErrPending && done != nil {
		_ = l.checkRead(&r) // for its bound; ReadInto has returned its error
		startColdRead(l, r, done)
	}
	return s, err
}

// ReadInto is Read from memory alone, into a slice that is new or was released.
func (l *Log) ReadInto(s *Slice, r ReadRequest) error {
	if err := l.checkRead(&r); err != nil {
		return err
	}
	if r.Offset >= r.UpTo {
		s.FirstOffset, s.NextOffset, s.UpperBound = r.Offset, r.Offset, r.Offset
		return nil
	}
	if l.env.Buggify.Fires(buggify.ShortRead) {
		r.MaxBytes = min(r.MaxBytes, l.env.Buggify.Pick(buggify.ShortRead, 1000))
	}
	if !l.readRecent(s, &r) {
		return ErrPending
	}
	return nil
}

// checkRead also bounds UpTo by FetchableEnd.
func (l *Log) checkRead(r *ReadRequest) error {
	if err := l.down(); err != nil {
		return err
	}
	if r.Offset < l.localStart || r.Offset > l.fetchable {
		return kerr.OffsetOutOfRange
	}
	r.UpTo = min(r.UpTo, l.fetchable)
	r.Verify = r.Verify || l.needsCopy(r.Offset) ||
		r.ForConsumer && !l.fresh.has(r.Offset, l.env.Loop.Now())
	if len(l.corruption.segments) > 0 {
		return l.corruption.avoid(r)
	}
	return nil
}

// readRecent answers from memory; false, and the slice is empty, if it cannot.
func (l *Log) readRecent(s *Slice, r *ReadRequest) bool {
	first := l.recent.find(r.Offset)
	if first < 0 || l.env.Buggify.Fires(buggify.RecentMiss) {
		return false
	}
	s.FirstOffset, s.NextOffset, s.UpperBound = l.recent.at(first).base, r.Offset, r.Offset
	for i := first; i < l.recent.n; i++ {
		e := l.recent.at(i)
		if !r.takes(e, s.Len) {
			break
		}
		switch {
		case e.next <= l.highWatermark && e.seg.file != nil && !r.Verify:
			s.addRegion(e.seg.file, int64(e.pos), int(e.size))
		case e.bytes != nil:
			s.addBytes(e)
		default:
			return i > first // its bytes are on disk only and may not be promised
		}
		s.NextOffset, s.UpperBound = e.next, e.next
	}
	return true
}

// RecentBytes is the size of the batches that a read asks for, if memory knows their positions.
func RecentBytes(l *Log, r ReadRequest) (size int, isKnown bool) {
	first := l.recent.find(r.Offset)
	if first < 0 {
		return 0, false
	}
	for i := first; i < l.recent.n && r.takes(l.recent.at(i), size); i++ {
		size += int(l.recent.at(i).size)
	}
	return size, true
}

// takes reports whether a read that has so many bytes takes the next batch too.
func (r *ReadRequest) takes(e *recentBatch, size int) bool {
	return e.next <= r.UpTo && (size+int(e.size) <= r.MaxBytes || size == 0 && r.MinOneBatch)
}

// addRegion adds a part of a file, joined to the chunk before if it continues it.
func (s *Slice) addRegion(f disk.File, pos int64, size int) {
	f = unwrapped(f)
	s.Len += size
	if n := len(s.Chunks); n > 0 {
		if last := &s.Chunks[n-1].Region; last.File == f && last.Pos+int64(last.Len) == pos {
			last.Len += size
			return
		}
	}
	f.Retain()
	s.files = append(s.files, f)
	s.Chunks = append(s.Chunks, network.Chunk{Region: disk.Region{File: f, Pos: pos, Len: size}})
}

// addBytes adds a batch in memory, joined to the chunk before if they are neighbours in one frame.
func (s *Slice) addBytes(e *recentBatch) {
	s.Len += len(e.bytes)
	n, k := len(s.Chunks), len(s.frames)
	if n > 0 && k > 0 && e.frame != nil && s.frames[k-1] == e.frame && neighbours(s.Chunks[n-1].Bytes, e.bytes) {
		before := s.Chunks[n-1].Bytes
		s.Chunks[n-1] = partOf(e.frame.Bytes, before[:len(before)+len(e.bytes)])
		return
	}
	e.frame.Retain()
	s.frames = append(s.frames, e.frame)
	whole := e.bytes
	if e.frame != nil {
		whole = e.frame.Bytes
	}
	s.Chunks = append(s.Chunks, partOf(whole, e.bytes))
}

// partOf returns a chunk of bytes that keep a whole buffer in memory.
func partOf(whole, part []byte) network.Chunk {
	return network.Chunk{Bytes: part, Pinned: max(cap(whole)-len(part), 0)}
}

// neighbours says whether b begins where a ends in the same array.
func neighbours(a, b []byte) bool {
	return len(a) > 0 && cap(a) >= len(a)+len(b) && len(b) > 0 && &a[:len(a)+1][len(a)] == &b[0]
}
