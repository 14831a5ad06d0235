package storage

import (
	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

const (
	// Written batches whose position a log remembers: with those that are being written they fit a ring of 512.
	recentBatches = 448

	// Bytes of batches that logs keep in memory: each may keep ownBytes, and mostBytes as long as all of
	// a broker's keep no more than allBytes. A replica that lags by more is served by reads of the disk, and copies.
	ownBytes  = 1 << 20
	mostBytes = 8 << 20
	allBytes  = 64 << 20
)

// heldMemory is the bytes that the logs of a broker keep.
type heldMemory struct {
	bytes int
	// pinned is the memory behind bytes: a small batch keeps the whole frame that it came in.
	pinned, maxPinned int64    // 0: no limit
	windows           [][]byte // of cold reads that are over, for the next ones
	verifying         int64    // the bytes that verified reads under way may return
	spare             [][]byte // of verified reads that are over, oldest first
	spareBytes        int
	isTrimDue         bool // a timer will free spare buffers
	indexes           indexMemory
	segments          segmentCount
	buggify           *buggify.Sites
	loop              scheduler.Loop
}

func (m *heldMemory) keptBatches() int {
	return m.buggify.Threshold("storage/recent-batches", recentBatches)
}

// mostWindows is how many there are for later: a fetch reads several partitions at the same time.
const mostWindows = 16

// takeWindow returns memory for a cold read.
func (m *heldMemory) takeWindow() []byte {
	last := len(m.windows) - 1
	if last < 0 {
		return make([]byte, 0, readWindow)
	}
	w := m.windows[last]
	m.windows = m.windows[:last]
	return w
}

func (m *heldMemory) returnWindow(w []byte) {
	if len(m.windows) < mostWindows {
		m.windows = append(m.windows, w)
	}
}

// recentBatch is a batch near the log's end: where it is on disk, and its bytes as long as they are held.
type recentBatch struct {
	base, next   int64
	maxTimestamp int64
	seg          *segment
	pos, size    int32
	bytes        []byte // nil: not held. Valid while frame is retained
	frame        *network.Frame
}

// recent is a ring of the log's last batches, dense: none is missing between the first and the
// log's next offset. Reads at the tail find positions in it without a disk, and the bytes above the
// high watermark, which must not be promised as regions of a file.
//
// Invariant: the batches that hold bytes are the last ones.
type recent struct {
	buf   []recentBatch // length is a power of two
	head  int
	n     int
	held  int // batches that hold bytes
	bytes int // and how many bytes
	all   *heldMemory
}

func (r *recent) at(i int) *recentBatch { return &r.buf[(r.head+i)&(len(r.buf)-1)] }

func (r *recent) last() *recentBatch { return r.at(r.n - 1) }

// push adds a batch at the end. Its bytes and frame are kept until they are released.
func (r *recent) push(b record.Batch, seg *segment, pos int32, frame *network.Frame) {
	e := r.extend()
	*e = recentBatch{base: b.BaseOffset(), next: b.NextOffset(), maxTimestamp: b.MaxTimestamp(), seg: seg, pos: pos, size: int32(len(b))}
	if frame != nil {
		r.all.pinned += int64(frame.Pin())
	} else {
		r.all.pinned += int64(len(b))
	}
	e.bytes, e.frame = b, frame
	r.held++
	r.bytes += len(b)
	r.all.bytes += len(b)
	for r.holdsTooMuch() {
		r.releaseOldest()
	}
}

// pushStored adds a batch that is only on disk.
func (r *recent) pushStored(h *record.Header, seg *segment, pos int32) {
	*r.extend() = recentBatch{
		base: h.BaseOffset, next: h.NextOffset(), maxTimestamp: h.MaxTimestamp,
		seg: seg, pos: pos, size: int32(h.Size),
	}
}

func (r *recent) extend() *recentBatch {
	if r.n == len(r.buf) {
		r.grow()
	}
	r.n++
	return r.last()
}

func (r *recent) holdsTooMuch() bool {
	if r.held > 0 && r.all.maxPinned > 0 && r.all.pinned > r.all.maxPinned {
		return true
	}
	most := r.all.buggify.Threshold("storage/recent-bytes", mostBytes)
	return r.bytes > most || r.bytes > ownBytes && r.all.bytes > allBytes
}

func (r *recent) grow() {
	buf := make([]recentBatch, max(2, 2*len(r.buf)))
	for i := range r.n {
		buf[i] = *r.at(i)
	}
	r.buf, r.head = buf, 0
}

// releaseOldest lets go of the bytes held longest.
func (r *recent) releaseOldest() {
	r.release(r.at(r.n - r.held))
	r.held--
}

func (r *recent) release(e *recentBatch) {
	r.bytes -= len(e.bytes)
	r.all.bytes -= len(e.bytes)
	if e.frame != nil {
		r.all.pinned -= int64(e.frame.Unpin())
	} else {
		r.all.pinned -= int64(len(e.bytes))
	}
	e.bytes, e.frame = nil, nil
}

// releaseBelow lets go of the bytes of batches that end at or below offset.
func (r *recent) releaseBelow(offset int64) {
	for r.held > 0 && r.at(r.n-r.held).next <= offset {
		r.releaseOldest()
	}
}

// forget drops batches from the front until limit are left; only such as are below written.
func (r *recent) forget(limit int, written int64) {
	for r.n > limit && r.at(0).next <= written {
		r.dropFirst()
	}
}

func (r *recent) dropFirst() {
	if r.held == r.n {
		r.releaseOldest()
	}
	*r.at(0) = recentBatch{}
	r.head = (r.head + 1) & (len(r.buf) - 1)
	r.n--
}

// truncate drops the batches that hold offsets from offset on.
func (r *recent) truncate(offset int64) {
	for r.n > 0 && r.last().next > offset {
		if r.held > 0 {
			r.release(r.last())
			r.held--
		}
		*r.last() = recentBatch{}
		r.n--
	}
}

// find is the place of the batch that holds offset, or of the next one after a gap that compaction left; -1 if it is not there.
func (r *recent) find(offset int64) int {
	lo, hi := 0, r.n
	if hi > 0 && r.last().base <= offset { // what most reads are for
		lo = hi
	}
	for lo < hi {
		if mid := (lo + hi) / 2; r.at(mid).base <= offset {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	switch {
	case lo == 0:
		return -1
	case offset < r.at(lo-1).next:
		return lo - 1
	case lo < r.n:
		return lo
	}
	return -1
}

// batchFrom returns the log's first batch that ends after offset, if the ring has it. The ring has
// all batches from fetchable on, so there an offset before its first one lies in a gap.
func (r *recent) batchFrom(offset, fetchable int64) *recentBatch {
	if r.n > 0 && fetchable <= offset && offset < r.at(0).base {
		return r.at(0)
	}
	if i := r.find(offset); i >= 0 {
		return r.at(i)
	}
	return nil
}

// forgetBelow drops the batches that begin below offset.
func (r *recent) forgetBelow(offset int64) {
	for r.n > 0 && r.at(0).base < offset {
		r.dropFirst()
	}
}

// releaseAll lets go of everything.
func (r *recent) releaseAll() {
	for r.n > 0 {
		r.dropFirst()
	}
}
