package fault

import (
	"path"
	"slices"

	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/sim/cluster"
)

// awaitMetadataScrub (I47) requires a running node to replace a corrupt segment or snapshot of its
// metadata log. A restart would hide that it does not, because the node then fetches the metadata.
func (d *fileDamage) awaitMetadataScrub(then func()) {
	since, isCorrupt := d.world.Now(), false
	d.watch(d.node.Name+" to repair its metadata log", func() bool {
		if !d.Healing {
			since = d.world.Now()
		}
		isCorrupt = d.hasCorruptMetadata()
		return !isCorrupt || d.world.Now().Sub(since) > d.plan.Options.Settle/2
	}, func() {
		if isCorrupt {
			d.fail("has not repaired its metadata log")
		}
		then()
	})
}

func (d *fileDamage) hasCorruptMetadata() bool {
	f, n := &d.file, d.node
	if path.Dir(f.path) != raft.MetadataDir || !n.Up() || n.Broker.Raft() == nil || !d.scrubs() {
		return false
	}
	isUnreadable := slices.ContainsFunc(d.sectors, (*simdisk.Rot).Lasts)
	if id, isSnapshot := raft.ParseSnapshotName(path.Base(f.path)); isSnapshot {
		_, err := raft.ParseSnapshot(f.disk.Peek(f.path))
		return id == n.Broker.Raft().LatestSnapshot() && (isUnreadable || err != nil)
	}
	return cluster.IsSegment(f.path) && (isUnreadable || d.witness.Unrepaired(n.ID) != "")
}
