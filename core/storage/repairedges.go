package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// neighbour is a batch next to a corrupt range, where compaction or an old format allows
// gaps. It stays readable, because another replica may need it for its own repair.
type neighbour struct {
	crc      uint32
	base     int64
	from, to int64 // the offsets in which it belongs
}

// checkNeighbours abandons the repair if another replica has a neighbour at another offset. The
// next inspection then adds that batch to the range.
func (r *repair) checkNeighbours(done func(error)) {
	var all []neighbour
	for _, bad := range r.ranges {
		for _, n := range bad.neighbours {
			n.to = max(n.to, bad.to)
			all = append(all, n)
		}
	}
	sequence(len(all), func(i int, next func(error)) {
		r.locate(all[i], false, func(isMisplaced bool) {
			if isMisplaced {
				r.seg.misplaced = append(r.seg.misplaced, all[i].crc)
			}
			if slices.Contains(r.seg.misplaced, all[i].crc) {
				r.log.suspectSegment(r.seg)
				next(errAbandoned)
				return
			}
			next(r.ended())
		})
	}, done)
}

// locate searches the other replicas for a neighbour, as far as they have its offsets. Batches can
// be equal, so a match at the neighbour's own offset outweighs all others.
func (r *repair) locate(n neighbour, isElsewhere bool, done func(isMisplaced bool)) {
	r.fetch(n.from, n.to, func(batches []byte, reached int64, err error) {
		for err == nil && len(batches) > 0 {
			b, rest, _ := record.Parse(batches)
			if b.CRC() == n.crc && b.BaseOffset() == n.base {
				done(false)
				return
			}
			batches, isElsewhere = rest, isElsewhere || b.CRC() == n.crc
		}
		if n.from = reached; err != nil || n.from >= n.to {
			done(isElsewhere)
			return
		}
		r.locate(n, isElsewhere, done)
	})
}
