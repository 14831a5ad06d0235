package tier

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

const (
	// loadTries is how often a load is attempted before its readers get an error.
	loadTries = 3
	// entriesPerBlock is how many entries of an offset index the cache keeps for each block.
	entriesPerBlock = 16
	// failurePause is how long a segment is left alone after a load has failed.
	failurePause = 500 * time.Millisecond
)

// load reads a block or the indexes of a segment into the cache.
type load struct {
	c     *cache
	of    *cachedSegment
	block *block // nil: the indexes
	tries int
	done  func(error) // of a readBack; nil: readers wait for the load
}

// request queues a load for a reader. It reports false if the queue is full or the segment has just
// failed; the reader asks again with its next fetch.
func (c *cache) request(l *load) bool {
	if len(c.queue) >= c.m.cfg.MaxPendingReads || c.m.now() < l.of.retryAt {
		return false
	}
	c.enqueue(l)
	return true
}

func (c *cache) enqueue(l *load) {
	c.queue = append(c.queue, l)
	c.pumpSoon()
}

// requestAhead starts a load that no reader waits for, if that delays no other.
func (c *cache) requestAhead(l *load) bool {
	if len(c.queue) > 0 || l.of.failure != nil || c.running >= c.m.dynamic.Readers-1 {
		return false
	}
	return l.start()
}

func (c *cache) pumpSoon() {
	if !c.pumping && len(c.queue) > 0 {
		c.pumping = true
		c.m.env.Loop.Defer(c.pump)
	}
}

// pump starts the queued loads in order.
func (c *cache) pump() {
	c.pumping = false
	for len(c.queue) > 0 && c.running < max(c.m.dynamic.Readers, 1) && !c.m.stopped {
		if !c.queue[0].start() {
			if c.timer == nil {
				c.timer = c.m.after(unreadGrace, func() { c.timer = nil; c.pump() })
			}
			return
		}
		c.queue[0], c.queue = nil, c.queue[1:]
	}
}

// start reports false if the cache has no memory for the load.
func (l *load) start() bool {
	if b := l.block; b != nil {
		size := min(b.end+record.HeaderSize, int64(l.of.Size)) - b.pos
		l.c.allocatedAt = l.c.m.now()
		if b.frame = l.c.allocate(int(size), b.isAhead); b.frame == nil {
			return false
		}
	}
	l.c.running++
	l.try()
	return true
}

func (l *load) try() {
	l.tries++
	if l.done == nil {
		l.c.m.meter(l.of.Partition.Topic).FetchRequests++
	}
	if l.block == nil {
		l.readIndexes()
	} else {
		l.readBlock()
	}
}

func (l *load) readIndexes() {
	m, s := l.c.m, l.of
	m.store.getIndexes(s.segment, func(x remotelog.Indexes, err error) {
		if err != nil {
			l.end(err)
			return
		}
		var index *storage.RemoteIndex
		start, size, interval := s.Start, int64(s.Size), l.c.blockSize/entriesPerBlock
		m.env.Loop.Offload(func() {
			index, err = storage.ParseRemoteIndex(start, size, x.Offsets, x.Times, x.Transactions)
			if err == nil {
				index.Thin(interval)
			}
		}, func() {
			if err != nil {
				l.end(fmt.Errorf("%w: %w", remotelog.ErrCorrupt, err))
				return
			}
			l.c.setIndex(s, index)
			l.end(nil)
		})
	})
}

func (l *load) readBlock() {
	m, b := l.c.m, l.block
	meta, buf := l.of.Segment, b.frame.Bytes
	m.store.get(m.cfg.Layout.LogKey(&meta), b.pos, buf, func(_ int, size int64, err error) {
		if err == nil {
			err = checkSize(l.of.segment, size)
		}
		if err != nil {
			l.end(err)
			return
		}
		var v verified
		bounds := b.bounds
		m.env.Loop.Offload(func() { v = verify(buf, &meta, bounds) }, func() { l.onVerified(v) })
	})
}

func (l *load) onVerified(v verified) {
	c, b := l.c, l.block
	switch {
	case len(v.batches) > 0:
		b.batches, b.end = v.batches, b.pos+int64(v.batches[len(v.batches)-1].end)
		c.admit(b)
		l.end(nil)
	case v.err != nil:
		l.end(v.err)
	case b.isAhead:
		l.end(disk.ErrCanceled)
	default: // the first batch is larger than the block
		b.frame.Release()
		b.frame, b.end, b.endsAtBatch = nil, b.pos+v.firstSize, true
		c.running--
		c.enqueue(l)
	}
}

func (l *load) end(err error) {
	c, s := l.c, l.of
	isFailure := err != nil && !errors.Is(err, disk.ErrCanceled)
	if isFailure {
		if l.done == nil {
			c.m.meter(s.Partition.Topic).FetchErrors++
		}
		if l.tries < loadTries {
			c.m.after(c.m.backoff(l.tries), l.try)
			return
		}
		s.retryAt = c.m.now().Add(failurePause)
		if isOfObject(err) {
			c.m.reportCorrupt(s.segment, err)
		}
	}
	if isFailure || err == nil {
		s.failure, s.broken = err, isOfObject(err)
	}
	switch b := l.block; {
	case b == nil:
		s.loadingIndex = false
	case err != nil:
		s.forget(b)
		b.frame.Release()
	}
	c.running--
	c.pumpSoon()
	if l.done != nil {
		l.done(err)
	} else {
		s.reader.wake()
	}
}

// checkSize compares the size of a segment's log object with the metadata.
func checkSize(s *segment, size int64) error {
	if size == int64(s.Size) {
		return nil
	}
	return fmt.Errorf("%w: the object has %d bytes instead of %d; it may be compressed or encrypted",
		remotelog.ErrCorrupt, size, s.Size)
}
