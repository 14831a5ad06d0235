package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// mostPostponements limits how often a segment's repair waits for a comparison. It cannot wait
// forever: the other replica may be corrupt at that batch, and wait for this one.
const mostPostponements = 3

// neighbour is a batch next to a corrupt range, where compaction or an old format allows
// gaps. It stays readable unless it seems misplaced: another replica may need it for its repair.
type neighbour struct {
	crc      uint32
	base     int64
	from, to int64       // the offsets in which it belongs
	gap      OffsetRange // on its far side: the range is too short by this if the offset is wrong
}

// comparison is the search for a neighbour in the other replicas. Each fetch raises from.
type comparison struct {
	neighbour
	isInPlace, isElsewhere, isGapFilled bool // in any replica
}

// isMisplaced errs towards a longer range, because a short range loses records. Batches can be
// equal, so a match outside the gap counts only after a look at the batch's own offset.
func (c *comparison) isMisplaced() bool {
	return !c.isInPlace && (c.isGapFilled || c.isElsewhere && c.from > c.base)
}

func (c *comparison) isComplete() bool { return c.isInPlace || c.from >= c.to }

func (c *comparison) search(batches []byte) {
	for len(batches) > 0 {
		b, rest, _ := record.Parse(batches)
		if max(b.BaseOffset(), c.gap.From) < min(b.NextOffset(), c.gap.To) {
			c.isGapFilled = true
		}
		if batches = rest; b.CRC() == c.crc {
			c.isInPlace = c.isInPlace || b.BaseOffset() == c.base
			c.isElsewhere = c.isElsewhere || b.BaseOffset() != c.base
		}
	}
}

// checkNeighbours abandons the repair if the other replicas contradict a neighbour's offset. The
// next inspection then adds that batch to the range. A repair that has copies of its ranges is also
// abandoned after an incomplete comparison.
func (r *repair) checkNeighbours(hasCopies bool, done func(error)) {
	var all []comparison
	for _, bad := range r.ranges {
		for _, n := range bad.neighbours {
			n.to = max(n.to, bad.to)
			all = append(all, comparison{neighbour: n})
		}
	}
	sequence(len(all), func(i int, next func(error)) {
		r.compare(&all[i], func() { next(r.judge(&all[i], hasCopies)) })
	}, done)
}

func (r *repair) judge(c *comparison, hasCopies bool) error {
	if err := r.check(nil); err != nil {
		return err
	}
	g, hasGap := r.seg, c.gap.From < c.gap.To
	if c.isMisplaced() {
		g.misplaced = append(g.misplaced, c.crc)
	}
	switch {
	case slices.Contains(g.misplaced, c.crc):
		r.log.inspector.suspect(g)
		return errAbandoned
	case hasCopies && hasGap && !c.isComplete() && g.postponements < mostPostponements:
		g.postponements++
		return errAbandoned
	}
	return nil
}

// compare goes on until the comparison is complete, or no replica answers. It asks every replica,
// because one of them may have compacted the batch away or have a wrong offset itself.
func (r *repair) compare(c *comparison, done func()) {
	l, from := r.log, c.from
	if c.from = max(from, l.logStart); c.isComplete() || r.isStale() {
		done()
		return
	}
	var ends []int64
	r.source(c.from, l.config.Compact && c.from < l.DecidedUpTo(), func(other RepairCopy) bool {
		if batches, end := r.ownBatches(other, from, c.to); end > c.from {
			c.search(batches)
			ends = append(ends, end)
		}
		return c.isInPlace
	}, func(bool) {
		switch {
		case len(ends) > 0:
			c.from = slices.Min(ends)
		case c.isGapFilled && c.from < c.base: // a replica that is less compacted fills a gap too
			c.from = c.base
		default:
			done()
			return
		}
		r.compare(c, done)
	})
}
