package tier

import (
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kerr"
)

// A reader has this many blocks loaded ahead once it has read its first two.
const blocksAhead = 4

// unavailable is the error of a reader whose data is not in the cache.
func (c *cache) unavailable(s *cachedSegment) error {
	if s.failure != nil || c.m.store.health[opRead].failing {
		return kerr.KafkaStorageError
	}
	return storage.ErrPending
}

// needIndex returns nil if the segment's index is in the cache, and else has it loaded.
func (c *cache) needIndex(s *cachedSegment) error {
	if s.index != nil {
		return nil
	}
	if !s.loadingIndex {
		s.loadingIndex = c.request(&load{c: c, of: s})
	}
	return c.unavailable(s)
}

// locate returns the ready block with the segment's first batch that ends after offset, or nil if
// the segment has no such batch. If the cache lacks the block, locate has it loaded.
func (c *cache) locate(s *cachedSegment, offset int64) (*block, error) {
	pos, floor := int64(0), s.Start
	for _, b := range s.blocks {
		switch {
		case !b.ready:
		case offset >= b.nextOffset():
			if b.end > pos {
				pos, floor = b.end, b.nextOffset()
			}
		case b.find(offset) > 0 || b.floor >= 0 && b.floor <= offset || b.firstOffset() <= offset:
			return b, nil
		}
	}
	if pos >= int64(s.Size) {
		return nil, nil
	}
	if b := s.blockAt(pos); b != nil && b.ready && b.nextOffset() > offset {
		return b, nil
	}
	if err := c.needIndex(s); err != nil {
		return nil, err
	}
	if indexed := s.index.Lookup(offset); indexed > pos {
		pos, floor = indexed, -1
	}
	switch b := s.blockAt(pos); {
	case b == nil:
		b = c.plan(s, pos, floor)
		if c.request(&load{c: c, of: s, block: b}) {
			s.blocks = append(s.blocks, b)
		}
	case b.ready:
		return b, nil // offset lies in a gap before its first batch
	default:
		b.isAwaited = true
	}
	return nil, c.unavailable(s)
}

// blockAt returns a block that has the batch at pos, or is being loaded and may have it.
func (s *cachedSegment) blockAt(pos int64) *block {
	for _, b := range s.blocks {
		if b.pos <= pos && pos < b.end {
			return b
		}
	}
	return nil
}

// plan makes the block that begins at pos. It ends at an entry of the index if there is one, so
// that the next block can be read at the same time.
func (c *cache) plan(s *cachedSegment, pos, floor int64) *block {
	b := bounds{pos: pos, end: pos + int64(c.blockSize), floor: floor, indexed: s.index.OffsetAt(pos)}
	if b.end >= int64(s.Size) {
		b.end, b.endsAtBatch = int64(s.Size), true
	} else if entry := s.index.Before(b.end); entry > pos {
		b.end, b.endsAtBatch = entry, true
	}
	return &block{of: s, bounds: b}
}

// readAhead loads the blocks that follow one that was served from a span.
func (t *partition) readAhead(v *view, from span, served *block) {
	c, b, s := t.m.cache, served, served.of
	count := 1
	if served.isAhead {
		count = t.m.env.Buggify.Threshold("tier/blocks-ahead", blocksAhead)
	}
	for ; count > 0 && (b.ready || b.endsAtBatch); count-- {
		pos, floor := b.end, int64(-1)
		if b.ready {
			floor = b.nextOffset()
		}
		if pos >= int64(s.Size) {
			end, ok := from.end, false
			if from, ok = v.spanAt(end); !ok || end >= t.log().LocalStartOffset() {
				return
			}
			s = c.open(from.segment, t)
			if !c.indexAhead(s) || s.Size == 0 {
				return
			}
			if pos, floor = s.index.Lookup(end), -1; pos == 0 {
				floor = s.Start
			}
		}
		if b = s.blockAt(pos); b == nil {
			if b = c.blockAhead(s, pos, floor); b == nil {
				return
			}
		}
	}
}

// indexAhead reports whether a segment's index is in the cache, and else tries to load it.
func (c *cache) indexAhead(s *cachedSegment) bool {
	if s.index == nil && !s.loadingIndex {
		s.loadingIndex = c.requestAhead(&load{c: c, of: s})
	}
	return s.index != nil
}

func (c *cache) blockAhead(s *cachedSegment, pos, floor int64) *block {
	if !c.indexAhead(s) {
		return nil
	}
	b := c.plan(s, pos, floor)
	b.isAhead = true
	isVerifiable := b.floor >= 0 || b.indexed >= 0
	if !isVerifiable || !c.requestAhead(&load{c: c, of: s, block: b}) {
		return nil
	}
	s.blocks = append(s.blocks, b)
	return b
}
