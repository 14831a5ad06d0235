package fault

import (
	"bytes"
	"slices"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// I13 (P8): log recovery keeps the records after a corrupt batch. The checker excuses their loss
// only if the corruption may look like a torn write, or may hide the log's end or an epoch's start.

const sectorSize, blockSize = 512, 4096

// OnRestart runs before a node opens its logs again.
func (c *Chaos) OnRestart(node int32) {
	for _, x := range c.corruptions {
		if x.node.ID != node || !x.harm.Lasts() {
			continue
		}
		isNear := func(y *corruption) bool {
			return y != x && y.harm.Lasts() && y.node == x.node && y.partition == x.partition
		}
		switch v := x.survey(); {
		case x.harm.Takes == harm.Nothing || !x.Lasts() || v.hidesLoss() || v.hidesEpoch(x):
			c.cure(x)
		case !v.mustBeKept(x) || slices.ContainsFunc(c.corruptions, isNear):
			c.witness.Damaged(node, x.partition, x.from)
		}
	}
}

// surroundings is the batches around a corruption, as they were written.
type surroundings struct {
	before  []storedBatch // in the log
	spoiled []storedBatch
	after   []storedBatch // in the same file, up to a torn write
	isTorn  bool          // a crash has taken bytes that followed them
}

// spoiledOf returns the batches whose bytes the corruption changes or makes unreadable.
func (x *corruption) spoiledOf(all []storedBatch) []storedBatch {
	name, pos, end := x.Place()
	return slices.DeleteFunc(slices.Clone(all), func(b storedBatch) bool {
		return b.name != name || b.pos >= end || b.end() <= pos
	})
}

func (x *corruption) survey() (v surroundings) {
	all := storedBatches(x.node, x.partition, x.topicID)
	if v.spoiled = x.spoiledOf(all); len(v.spoiled) == 0 {
		return surroundings{isTorn: true}
	}
	last := v.spoiled[0]
	at := slices.IndexFunc(all, func(b storedBatch) bool {
		return b.name == last.name && b.pos == last.pos
	})
	v.before, all = all[:at], all[at:]
	whole := 0
	for whole < len(all) && all[whole].name == last.name && all[whole].isIntact() &&
		all[whole].BaseOffset() >= last.BaseOffset() {
		last = all[whole]
		whole++
	}
	v.after = all[min(len(v.spoiled), whole):whole]
	v.isTorn = whole < len(v.spoiled) || last.end() < int64(len(last.disk.Peek(last.name))) ||
		last.name != lastSegment(x) && (whole == len(all) || all[whole].BaseOffset() > last.NextOffset())
	return v
}

// isIntact reports whether recovery will find the batch. A failed fsync leaves it only in the cache.
func (b storedBatch) isIntact() bool {
	stored := b.disk.PeekDurable(b.name)
	stored = stored[min(b.pos, int64(len(stored))):min(b.end(), int64(len(stored)))]
	return b.CheckCRC() && bytes.HasPrefix(b.Batch, stored)
}

func lastSegment(x *corruption) (last string) {
	for _, name := range segmentNames(x.node, x.partition, x.topicID) {
		last = name
	}
	return last
}

// hidesLoss reports whether the corrupt range may take in bytes that a crash has torn. The broker
// then waits for a copy of those records too, and the model cannot follow such a log.
func (v *surroundings) hidesLoss() bool {
	n := len(v.after)
	return v.isTorn && (n < 2 || v.after[n-2].end()-v.after[0].pos <= blockSize)
}

// hidesEpoch reports whether recovery may take the only batch that contradicts a wrong epoch for a
// torn write. The log then ends with that epoch until its first fetch, which the model cannot follow.
func (v *surroundings) hidesEpoch(x *corruption) bool {
	_, pos, end := x.Place()
	b := v.spoiled[0]
	return end == pos+1 && b.pos+epochPos <= pos && pos < b.pos+magicPos && nearSectorEdge(b.end())
}

// nearSectorEdge reports whether the few zeros at either end of a batch can fill its share of a
// sector, so that it looks torn.
func nearSectorEdge(pos int64) bool { return (pos+magicPos)%sectorSize < 2*magicPos }

func (v *surroundings) mustBeKept(x *corruption) bool {
	if len(v.before) == 0 || len(v.after) < 2 ||
		v.before[len(v.before)-1].LeaderEpoch() != v.after[1].LeaderEpoch() {
		return false
	}
	_, pos, end := x.Place()
	b := v.spoiled[0]
	return x.IsUnreadable() || end == pos+1 && pos >= b.pos+record.HeaderSize &&
		!nearSectorEdge(b.pos) && !nearSectorEdge(b.end())
}
