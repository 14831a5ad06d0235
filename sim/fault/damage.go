package fault

import (
	"bytes"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
)

// damage corrupts a bit or a sector of the records of a node that is down, and reports whether it
// had any. It keeps to the last segment of a partition, which recovery reads after a crash. Clients
// could get corrupt bytes from any other segment.
func (c *Chaos) damage(s *Strike, n *cluster.Node) bool {
	random := c.rand(s.Fault)
	files, img := n.LastSegments(), c.cluster.NewestImage()
	if len(files) == 0 || img == nil || n.Disk.Peek(cluster.CleanShutdownMark) != nil {
		return false
	}
	f := files[random.IntN(len(files))]
	p := img.Partition(f.Partition)
	if p == nil || !c.mayCorrupt(p) {
		return false
	}
	was := bytes.Clone(n.Disk.Peek(f.Name))
	at := random.Int64N(int64(len(was)))
	if s.Fault.Kind == schedule.BitRot {
		n.Disk.CorruptBit(f.Name, at, uint(random.IntN(8)))
	} else {
		comesFrom := func(from string) bool {
			size := int64(len(n.Disk.Peek(from)))
			return size > 0 && n.Disk.Misdirect(from, random.Int64N(size), f.Name, at)
		}
		// The records of a node often fit in one sector, which only another file can overwrite.
		if !comesFrom(files[random.IntN(len(files))].Name) &&
			!comesFrom(n.LastSegment(event.MetadataPartition)) {
			return false
		}
	}
	n.ShowDamage(f.Name, was)
	x := &corruption{Rot: n.Disk.AsRot(f.Name, was), node: n, partition: p.Key(), topicID: p.TopicID}
	spoiled := x.spoiledOf(storedBatches(n, x.partition, x.topicID))
	if len(spoiled) > 0 {
		x.from, x.next = spoiled[0].BaseOffset(), spoiled[len(spoiled)-1].NextOffset()
	}
	if len(spoiled) == 0 || slices.ContainsFunc(c.corruptions, x.overlaps) {
		x.Cure()
		return false
	}
	c.addCorruption(x, true)
	return true
}
