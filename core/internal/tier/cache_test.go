package tier

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/env"
)

func TestLongReadReusesItsMemoryAndKeepsUnreadBlocks(t *testing.T) {
	c := &cache{m: &Manager{env: &env.Env{}}, limit: 1 << 30, blockSize: smallestBlock}
	s := &cachedSegment{}
	load := func(finished bool) *block {
		b := &block{of: s, frame: c.allocate(c.bufferSize(), true), ready: true, finished: finished}
		c.blocks, s.blocks = append(c.blocks, b), append(s.blocks, b)
		return b
	}
	unread := load(false)
	var read []*block
	for range 10 * keptFinished {
		read = append(read, load(true))
	}
	want := append([]*block{unread}, read[len(read)-keptFinished-1:]...)
	if !slices.Equal(c.blocks, want) || !slices.Equal(s.blocks, want) {
		t.Errorf("the cache has %d blocks, want the unread one and the last %d", len(c.blocks),
			len(want)-1)
	}
	if buffers := c.blockBytes / int64(c.bufferSize()); buffers != int64(len(want)) {
		t.Errorf("the cache has allocated %d buffers for %d blocks", buffers, len(want))
	}
}
