package fault

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// corruption is a corrupt place in a segment of a running broker. It outlasts its fault.
type corruption struct {
	*simdisk.Rot
	node       *cluster.Node
	partition  event.Partition
	topicID    [16]byte
	from, next int64 // the offsets of the batches that it may spoil
	harm       *harm.Harm
	failedIn   int // the incarnation that was restarted because it failed a write, or 0
}

// storedBatch is a batch in a file.
type storedBatch struct {
	record.Batch
	disk *simdisk.Disk
	name string
	pos  int64
}

func (b *storedBatch) end() int64 { return b.pos + int64(len(b.Batch)) }

// segmentNames returns the segment files of a log, in order.
func segmentNames(n *cluster.Node, p event.Partition, topicID [16]byte) []string {
	names := slices.Clone(n.DiskOfLog(p, topicID).NamesIn(p.String() + "/"))
	return slices.DeleteFunc(names, func(name string) bool { return !cluster.IsSegment(name) })
}

// storedBatches returns the batches that a node has written to a log, in order.
func storedBatches(n *cluster.Node, p event.Partition, topicID [16]byte) (all []storedBatch) {
	d := n.DiskOfLog(p, topicID)
	for _, name := range segmentNames(n, p, topicID) {
		for pos, rest := int64(0), d.Peek(name); ; {
			b, after, err := record.Parse(rest)
			if err != nil {
				break
			}
			all = append(all, storedBatch{b, d, name, pos})
			pos, rest = pos+int64(len(b)), after
		}
	}
	return all
}

// corruptSegment corrupts a committed batch in any segment of a node, and perhaps another batch of
// the same partition on a second node.
func (c *Chaos) corruptSegment(s *Strike, n *cluster.Node) {
	random := c.rand(s.Fault)
	p := c.drawCorruptible(random, s, n)
	if p == nil || !c.corrupt(random, s, n, p, c.budget.allows(n, s.Fault.Kind)) {
		return
	}
	s.did = happened
	others := slices.DeleteFunc(slices.Clone(p.ISR), func(id int32) bool { return id == n.ID })
	if s.Fault.Size%schedule.CorruptUnderCache >= schedule.CorruptTwoReplicas && len(others) > 0 {
		c.corrupt(random, s, c.cluster.ByID(others[random.IntN(len(others))]), p, false)
	}
}

// mayCorrupt passes over logs that the cleaner may rewrite: the checkers cannot follow a repair
// from a replica that is compacted differently.
func (c *Chaos) mayCorrupt(p *metadata.Partition) bool {
	t := c.budget.topics[p.Topic]
	return t != nil && (!t.Compact || c.plan.Options.Cluster.CleanerBackoff >= time.Hour)
}

// drawCorruptible returns the fault's partition or another one of a node, or nil.
func (c *Chaos) drawCorruptible(r *rand.Rand, s *Strike, n *cluster.Node) *metadata.Partition {
	img := c.cluster.NewestImage()
	if img == nil {
		return nil
	}
	var all []*metadata.Partition
	img.Partitions(func(p *metadata.Partition) bool {
		if p.HasReplica(n.ID) && c.mayCorrupt(p) {
			all = append(all, p)
		}
		return true
	})
	named := img.Partition(schedule.ParsePlace(s.Fault.Target).Partition)
	switch {
	case len(all) == 0:
		return nil
	case slices.Contains(all, named) && (r.IntN(2) == 0 || !c.repairs.Scrubs()):
		return named // only a scrubber is sure to read another one
	}
	return all[r.IntN(len(all))]
}

// corrupt corrupts a batch of a replica that another replica has too, and reports whether it did.
func (c *Chaos) corrupt(
	r *rand.Rand, s *Strike, n *cluster.Node, p *metadata.Partition, mayLoseDisk bool,
) bool {
	log := c.cluster.Replica(n.ID, p.Key())
	if log == nil {
		return false
	}
	stored := slices.DeleteFunc(storedBatches(n, p.Key(), p.TopicID), func(b storedBatch) bool {
		return b.NextOffset() <= log.LogStartOffset()
	})
	all := slices.DeleteFunc(slices.Clone(stored), func(b storedBatch) bool {
		return b.NextOffset() > log.HighWatermark() || b.BaseOffset() < log.LogStartOffset()
	})
	if len(all) < 2 {
		return false
	}
	i, how := r.IntN(len(all)-1), s.Fault.Size%schedule.CorruptTwoReplicas
	if how == schedule.CorruptOffsetOrEpoch && !c.budget.topics[p.Topic].Compact && r.IntN(2) == 0 {
		i = len(all) - 1 // no successor may contradict it
	}
	b, at := all[i], drawByte(r, all, i, how)
	x := &corruption{node: n, partition: p.Key(), topicID: p.TopicID}
	x.from, x.next = b.BaseOffset(), b.NextOffset()
	if how == schedule.CorruptSector {
		x.widenToSector(stored, b.name, b.pos+at) // it may have uncommitted batches too
	}
	if !c.hasGoodCopy(x) || slices.ContainsFunc(c.corruptions, x.overlaps) {
		return false
	}
	if how == schedule.CorruptSector {
		x.Rot = b.disk.RotSector(b.name, b.pos+at)
	} else {
		x.Rot = b.disk.RotBit(b.name, b.pos+at, uint(r.IntN(8)))
	}
	c.putInFolio(s, x)
	c.addCorruption(x, mayLoseDisk)
	return true
}

// addCorruption follows a new corruption. Recovery may have to cut a log at a corrupt batch, which
// the budget counts as a lost disk. Without mayLoseDisk, a restart cures the corruption.
func (c *Chaos) addCorruption(x *corruption, mayLoseDisk bool) {
	h := harm.Harm{Kind: harm.Corrupt, Place: harm.Log(x.node.ID, x.partition)}
	h.From, h.To = x.from, x.next
	if mayLoseDisk {
		h.Takes = harm.Synced
	}
	x.harm, c.corruptions = c.harms.Begin(h), append(c.corruptions, x)
	c.watchCorruption(x, c.repairs.Follow(x.harm, LookEvery))
}

// The CRC does not cover the bytes of a batch before magicPos. The epoch begins at epochPos.
const epochPos, magicPos = 12, 16

// drawByte draws a position in a batch. It spares an offset or an epoch if the batch's neighbours
// could not show that it is wrong.
func drawByte(r *rand.Rand, all []storedBatch, i int, how int64) int64 {
	b, next := all[i], all[min(i+1, len(all)-1)]
	at := r.Int64N(int64(len(b.Batch)))
	if how == schedule.CorruptOffsetOrEpoch {
		at = pick(r, 7, 7, 6, magicPos-1, r.Int64N(magicPos))
	}
	isEnclosed := i > 0 && next.pos > b.pos && next.name == b.name &&
		all[i-1].LeaderEpoch() == next.LeaderEpoch()
	if epochPos <= at && at < magicPos && !isEnclosed {
		return magicPos
	}
	return at
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// widenToSector includes the batches around the sector that has a position of a file.
func (x *corruption) widenToSector(all []storedBatch, name string, pos int64) {
	pos -= pos % sectorSize
	for _, b := range all {
		if b.name == name && b.pos < pos+sectorSize && pos < b.end() {
			x.from, x.next = min(x.from, b.BaseOffset()), max(x.next, b.NextOffset())
		}
	}
}

// overlaps reports whether a corruption spoils batches of y or adjacent ones, while y lasts.
func (x *corruption) overlaps(y *corruption) bool {
	return y.harm.Lasts() && x.topicID == y.topicID && x.partition == y.partition &&
		x.from <= y.next && y.from <= x.next
}

// hasGoodCopy reports whether another replica has all batches of a corruption.
func (c *Chaos) hasGoodCopy(x *corruption) bool {
	img := c.cluster.NewestImage()
	if img == nil || img.Partition(x.partition) == nil {
		return false
	}
	batchesOf := func(n *cluster.Node) []storedBatch {
		return slices.DeleteFunc(storedBatches(n, x.partition, x.topicID), func(b storedBatch) bool {
			return b.NextOffset() <= x.from || b.BaseOffset() >= x.next
		})
	}
	isSame := func(a, b storedBatch) bool { return slices.Equal(a.Batch, b.Batch) }
	return slices.ContainsFunc(img.Partition(x.partition).Replicas, func(id int32) bool {
		n := c.cluster.ByID(id)
		return n != nil && n != x.node && !n.Absent &&
			slices.EqualFunc(batchesOf(n), batchesOf(x.node), isSame)
	})
}

// watchCorruption follows a corruption until it ends. If other faults have taken its last good
// copy, an operator restores the file.
func (c *Chaos) watchCorruption(x *corruption, isInTime func(judge.Comparison) bool) {
	c.world.After(LookEvery, func() {
		c.restartAfterFailedWrite(x)
		if check := c.checks.Compare(judge.I47); !x.Lasts() || !c.hasGoodCopy(x) {
			c.cure(x)
		} else if isInTime(check) {
			c.watchCorruption(x, isInTime)
		}
	})
}

func (c *Chaos) cure(x *corruption) {
	x.Cure()
	c.harms.End(x.harm)
}

// unrepaired names a corruption that the brokers have yet to repair, or is empty.
func (c *Chaos) unrepaired() (first string) {
	for _, x := range c.corruptions {
		if first == "" && x.harm.Lasts() {
			first = c.repairs.Unrepaired(x.harm)
		}
	}
	return first
}

// HadCorruption reports whether a node has had a corrupt segment at any time from since on.
func (c *Chaos) HadCorruption(node int32, since scheduler.Instant) bool {
	return c.harms.Covering(harm.Corrupt|harm.DamagedFile, harm.Node(node), since) != nil
}

// OnReport notes that a node has reported a corrupt file or corrupt records.
func (c *Chaos) OnReport(node int32) { c.repairs.OnReport(node) }

// OnCorruptionReported checks that a broker has a reason for a RecordsCorrupt event.
func (c *Chaos) OnCorruptionReported(node int32, e *event.Event) {
	c.repairs.OnRecordsCorrupt(node, e)
}

// OnFetchRejected checks that a leader has not sent its corrupt batch to a follower. Faults that
// change no log or leader leave the follower no other reason to reject a response.
func (c *Chaos) OnFetchRejected(node int32, e *event.Event) {
	isOther := func(s *Strike) bool {
		return s.Fault.Kind != schedule.CorruptSegment && s.Fault.Kind != schedule.Reassign
	}
	if !slices.ContainsFunc(c.Active, isOther) {
		c.repairs.OnFetchRejected(node, e)
	}
}
