package tier

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

const (
	defaultCacheBytes = 256 << 20
	// A block is a 32nd of the cache, within these bounds.
	smallestBlock, largestBlock = 512, 4 << 20
	// keptFinished is how many blocks stay for other readers after one has read them. New blocks
	// reuse the memory of older ones: to touch fresh memory costs more CPU time than the read.
	keptFinished = 16
	// unreadGrace is how long a block waits for the reader that asked for it.
	unreadGrace = time.Second
	// idleAfter is when read-ahead may replace a block that was not read to its end.
	idleAfter = 10 * time.Second
	// dropAfter is when the cache frees the memory of an unused segment.
	dropAfter = time.Minute
)

// cache is the memory of remote reads: blocks of records, and indexes. A load outlives the fetch
// that asked for it, so a store that is slower than fetch.max.wait.ms still makes progress.
type cache struct {
	m         *Manager
	limit     int64
	blockSize int

	segments    []*cachedSegment
	blocks      []*block // ready, least recently used first
	spare       [][]byte // buffers of a whole block
	blockBytes  int64    // of all buffers, also spare ones and those that responses still use
	indexBytes  int64
	allocatedAt scheduler.Instant // of the last buffer

	queue   []*load // wait for a reader or for memory
	running int
	pumping bool
	timer   scheduler.Timer // nil: no load waits for unreadGrace
}

// cachedSegment is what the cache has of one remote segment.
type cachedSegment struct {
	*segment
	reader *partition // the last one
	usedAt scheduler.Instant

	index        *storage.RemoteIndex // nil: not loaded, or evicted
	loadingIndex bool
	// aborted outlasts index: one fetch may need the aborted transactions of several segments.
	aborted    []storage.AbortedTxn
	hasAborted bool
	blocks     []*block // ready or loading

	failure error // of the last load; nil after a success
	retryAt scheduler.Instant
}

func newCache(m *Manager) *cache {
	c := &cache{m: m, limit: m.env.Memory.RemoteReads}
	if c.limit <= 0 {
		c.limit = defaultCacheBytes
	}
	c.blockSize = int(min(max(c.limit/32, smallestBlock), largestBlock))
	return c
}

// open returns the cached part of a segment, which t is about to read.
func (c *cache) open(s *segment, t *partition) *cachedSegment {
	if s.cached == nil {
		s.cached = &cachedSegment{segment: s}
		c.segments = append(c.segments, s.cached)
	}
	s.cached.reader, s.cached.usedAt = t, c.m.now()
	if c.m.now().Sub(s.cached.retryAt) > failurePause {
		s.cached.failure = nil // it says nothing about the next load
	}
	return s.cached
}

// Indexes may take a quarter of the cache.
func (c *cache) indexLimit() int64 { return min(c.limit/4, c.m.dynamic.IndexCacheBytes) }
func (c *cache) blockLimit() int64 { return c.limit - c.indexLimit() }

// setIndex keeps a segment's index, and evicts the least recently used others that do not fit.
func (c *cache) setIndex(s *cachedSegment, index *storage.RemoteIndex) {
	s.index, s.aborted, s.hasAborted = index, index.Aborted, true
	c.indexBytes += index.Bytes()
	for c.indexBytes > c.indexLimit() {
		var oldest *cachedSegment
		for _, o := range c.segments {
			if o != s && o.index != nil && (oldest == nil || o.usedAt < oldest.usedAt) {
				oldest = o
			}
		}
		if oldest == nil {
			return
		}
		c.dropIndex(oldest)
	}
}

func (c *cache) dropIndex(s *cachedSegment) {
	if s.index != nil {
		c.indexBytes -= s.index.Bytes()
		s.index = nil
	}
}

// bufferSize is the size of a whole block's buffer: it includes the header of the next batch.
func (c *cache) bufferSize() int { return c.blockSize + record.HeaderSize }

// allocate returns a buffer, or nil if the cache is full of blocks that may not be evicted. A
// single batch that is larger than the cache gets its buffer when no other is in use.
func (c *cache) allocate(size int, isAhead bool) *network.Frame {
	capacity := size
	if size > c.blockSize/2 && size < c.bufferSize() {
		capacity = c.bufferSize()
	}
	c.trimFinished()
	for {
		last := len(c.spare) - 1
		switch {
		case last >= 0 && capacity == c.bufferSize():
			buf := c.spare[last]
			c.spare[last], c.spare = nil, c.spare[:last]
			return network.NewFrame(buf[:size], c.free)
		case c.blockBytes+int64(capacity) <= c.blockLimit() || c.blockBytes == 0:
			c.blockBytes += int64(capacity)
			return network.NewFrame(make([]byte, size, capacity), c.free)
		case last >= 0:
			c.spare[last], c.spare = nil, c.spare[:last]
			c.blockBytes -= int64(c.bufferSize())
		case !c.evictOne(isAhead):
			return nil
		}
	}
}

// free takes a buffer back when the cache and all responses have released it.
func (c *cache) free(f *network.Frame) {
	if cap(f.Bytes) == c.bufferSize() {
		c.spare = append(c.spare, f.Bytes)
	} else {
		c.blockBytes -= int64(cap(f.Bytes))
	}
	invariant.Check(c.blockBytes >= 0, "the remote cache has %d bytes", c.blockBytes)
	c.pumpSoon()
}

// trimFinished evicts the least recently used finished blocks that exceed keptFinished.
func (c *cache) trimFinished() {
	room := c.m.env.Buggify.Threshold("tier/kept-blocks", keptFinished) * c.bufferSize()
	for i := len(c.blocks) - 1; i >= 0; i-- {
		if b := c.blocks[i]; b.finished {
			if room -= cap(b.frame.Bytes); room < 0 {
				c.evict(b)
			}
		}
	}
}

// evictOne drops a block that its readers have finished. For a reader that waits, it also drops
// other blocks, except those whose own reader has not had its turn.
func (c *cache) evictOne(isAhead bool) bool {
	now := c.m.now()
	at := slices.IndexFunc(c.blocks, func(b *block) bool {
		return b.finished || now.Sub(b.usedAt) >= idleAfter
	})
	if at < 0 && !isAhead {
		at = slices.IndexFunc(c.blocks, func(b *block) bool {
			return b.served || b.isAhead && !b.isAwaited || now.Sub(b.usedAt) >= unreadGrace
		})
	}
	if at >= 0 {
		c.evict(c.blocks[at])
	}
	return at >= 0
}

// admit makes a loaded block available.
func (c *cache) admit(b *block) {
	b.ready, b.usedAt = true, c.m.now()
	c.blocks = append(c.blocks, b)
	c.blockBytes += b.tableBytes()
}

func (c *cache) evict(b *block) {
	c.blocks = slices.DeleteFunc(c.blocks, func(o *block) bool { return o == b })
	c.blockBytes -= b.tableBytes()
	b.of.forget(b)
	b.frame.Release()
}

func (s *cachedSegment) forget(b *block) {
	s.blocks = slices.DeleteFunc(s.blocks, func(o *block) bool { return o == b })
}

// touch makes a block the most recently used.
func (c *cache) touch(b *block) {
	b.usedAt = c.m.now()
	if c.blocks[len(c.blocks)-1] != b {
		c.blocks = append(slices.DeleteFunc(c.blocks, func(o *block) bool { return o == b }), b)
	}
}

// dropIdle frees the memory that no reader has used for a while.
func (c *cache) dropIdle() {
	now := c.m.now()
	for len(c.blocks) > 0 && now.Sub(c.blocks[0].usedAt) >= dropAfter {
		c.evict(c.blocks[0])
	}
	c.segments = slices.DeleteFunc(c.segments, func(s *cachedSegment) bool {
		if len(s.blocks) > 0 || s.loadingIndex || now.Sub(s.usedAt) < dropAfter {
			return false
		}
		c.dropIndex(s)
		s.segment.cached = nil
		return true
	})
	if now.Sub(c.allocatedAt) >= dropAfter {
		c.blockBytes -= int64(len(c.spare) * c.bufferSize())
		c.spare = nil
	}
}
