package storage

import (
	"testing"

	"github.com/lockstep/lockstep/network"
)

// Each log holds far less than ownBytes, but each batch keeps a frame of 1 MiB in memory.
func TestRecentBatchesCountTheFramesThatTheyKeep(t *testing.T) {
	all := heldMemory{maxPinned: 4 << 20}
	logs := make([]recent, 20)
	frames := 0
	for i := range logs {
		logs[i].all = &all
		frames++
		f := network.NewFrame(make([]byte, 1<<20), func(*network.Frame) { frames-- })
		for offset := range int64(2) {
			logs[i].push(batch(offset, 0, 1, 100, 1), nil, 0, f)
		}
		f.Release()
	}
	if frames != 4 {
		t.Errorf("%d frames are kept, want 4", frames)
	}
	for i := range logs {
		logs[i].releaseAll()
	}
	if frames != 0 || all.pinned != 0 {
		t.Errorf("%d frames and %d bytes are left", frames, all.pinned)
	}
}

func TestChunkReportsTheRestOfItsFrameAsPinned(t *testing.T) {
	f := network.NewFrame(make([]byte, 1000), nil)
	var s Slice
	for _, at := range []int{100, 200} {
		s.addBytes(&recentBatch{bytes: f.Bytes[at : at+100], frame: f})
	}
	if len(s.Chunks) != 1 || s.Chunks[0].Pinned != 800 {
		t.Errorf("%d chunks; the first pins %d bytes, want 800", len(s.Chunks), s.Chunks[0].Pinned)
	}
}
