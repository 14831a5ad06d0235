package tier

import (
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/scheduler"
)

// distantStore is the time for one load above which a read-back mostly waits for the store, and so
// loads several blocks at once. A nearer store delivers as fast as the CPUs can copy and verify:
// parallel loads would take all of them from the producers, and no client waits for a read-back.
const distantStore = 20 * time.Millisecond

// readBack downloads and verifies all that a consumer needs to read some offsets of a remote
// segment: the indexes and the batches. It uses the cache's readers and memory, but none of its
// content, and leaves nothing in it.
type readBack struct {
	c             *cache
	of            *cachedSegment // its own
	reached, upTo int64
	done          func(reached int64, err error)

	isWanted  func() bool
	blocks    []*block          // that load together; all but the first are optional
	began     scheduler.Instant // their loads
	isDistant bool              // the last loads took longer than distantStore
	pending   int
	err       error // of the first block
}

// queueReadBack is readBack for a caller that holds no copier's slot.
func (t *partition) queueReadBack(s *segment, from, upTo int64, done func(int64, error)) {
	t.m.verifiers.acquire(func() {
		t.readBack(s, from, upTo, func(reached int64, err error) {
			t.m.env.Loop.Defer(t.m.verifiers.release)
			done(reached, err)
		})
	})
}

// readBack reads the offsets [from, upTo) of a segment, unless the partition's role changes.
// done gets the end of the verified offsets, also after an error.
func (t *partition) readBack(s *segment, from, upTo int64, done func(reached int64, err error)) {
	m, role := t.m, t.role
	r := &readBack{c: m.cache, of: &cachedSegment{segment: s}, reached: from, upTo: upTo, done: done}
	r.isWanted = func() bool { return role == t.role && role.tiered && !m.stopped }
	r.c.enqueue(&load{c: r.c, of: r.of, done: func(err error) {
		if err != nil || s.Size == 0 {
			r.end(err)
		} else if pos := r.of.index.Lookup(from); pos > 0 {
			r.readFrom(pos, -1)
		} else {
			r.readFrom(0, s.Start)
		}
	}})
}

// readFrom loads the block at a position, and from a distant store the next ones as far as readers
// are idle.
func (r *readBack) readFrom(pos, floor int64) {
	if !r.isWanted() {
		r.end(disk.ErrCanceled)
		return
	}
	b := r.c.plan(r.of, pos, floor)
	r.blocks = []*block{b}
	last := r.of.index.Lookup(r.upTo - 1)
	for r.isDistant && len(r.blocks) < blocksAhead && b.endsAtBatch && b.end <= last {
		b = r.c.plan(r.of, b.end, -1)
		if b.isAhead = true; !r.c.requestAhead(r.loadOf(b)) {
			break
		}
		r.blocks = append(r.blocks, b)
	}
	r.pending, r.began = len(r.blocks), r.c.m.now()
	r.c.enqueue(r.loadOf(r.blocks[0]))
}

func (r *readBack) loadOf(b *block) *load {
	return &load{c: r.c, of: r.of, block: b, done: func(err error) {
		if b.ready {
			r.c.evict(b)
		}
		if !b.isAhead {
			r.err = err
		}
		if r.pending--; r.pending == 0 {
			r.advance()
		}
	}}
}

// advance continues after the batches that were verified without a gap.
func (r *readBack) advance() {
	if r.err != nil {
		r.end(r.err)
		return
	}
	r.isDistant = r.c.m.now().Sub(r.began) > distantStore
	last := r.blocks[0]
	for _, b := range r.blocks[1:] {
		if b.ready && b.pos == last.end {
			last = b
		}
	}
	r.reached = max(r.reached, last.nextOffset())
	if last.end >= int64(r.of.Size) || last.nextOffset() >= r.upTo {
		r.end(nil)
		return
	}
	r.readFrom(last.end, last.nextOffset())
}

func (r *readBack) end(err error) {
	r.c.dropIndex(r.of)
	if err == nil {
		r.reached = r.upTo
	}
	r.done(r.reached, err)
}
