package storage

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/network"
)

// The buffers of verified reads serve the next ones, because fresh memory costs more CPU time than
// the validation does.
const (
	// spareBytes and mostSpareBuffers hold a whole response: clients ask for 50 MiB, and a consumer
	// that catches up gets a buffer for each partition. A memory budget below 11 GiB keeps less.
	spareBytes       = 64 << 20
	mostSpareBuffers = 1024
	// Buffers beyond idleSpareBytes are freed after spareTime.
	idleSpareBytes = 8 << 20
	spareTime      = 30 * time.Second
)

// takeBuffer returns memory for a verified read, at most twice as large as size.
func (m *heldMemory) takeBuffer(size int) *network.Frame {
	fits := func(b []byte) bool { return size <= cap(b) && cap(b) <= 2*size }
	at := slices.IndexFunc(m.spare, fits)
	if at < 0 {
		return network.NewFrame(make([]byte, size, size+size/8), m.returnBuffer)
	}
	buf := m.spare[at]
	m.dropSpare(at)
	return network.NewFrame(buf[:size], m.returnBuffer)
}

func (m *heldMemory) returnBuffer(f *network.Frame) {
	limit := m.buggify.Threshold("storage/spare-bytes", spareBytes)
	if m.maxPinned > 0 {
		limit = int(min(int64(limit), m.maxPinned/8))
	}
	m.spare, m.spareBytes = append(m.spare, f.Bytes), m.spareBytes+cap(f.Bytes)
	m.trimSpare(limit)
	if m.spareBytes > idleSpareBytes && !m.isTrimDue {
		m.isTrimDue = true
		m.loop.AfterFunc(spareTime, func() {
			m.isTrimDue = false
			m.trimSpare(idleSpareBytes)
		})
	}
}

func (m *heldMemory) trimSpare(limit int) {
	for m.spareBytes > limit || len(m.spare) > mostSpareBuffers {
		m.dropSpare(0)
	}
}

func (m *heldMemory) dropSpare(at int) {
	m.spareBytes -= cap(m.spare[at])
	m.spare = slices.Delete(m.spare, at, at+1)
	invariant.Check(m.spareBytes >= 0, "the spare read buffers have a negative size")
}
