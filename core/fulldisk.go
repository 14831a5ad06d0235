package core

import (
	"slices"

	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/metadata"
)

// keepReserves keeps a little of every disk back, for what the broker has to write when the disk is
// full.
func (b *Broker) keepReserves(done func(error)) {
	dirs := b.dirs
	if !slices.Contains(dirs, b.metadataDir) {
		dirs = append(slices.Clone(dirs), b.metadataDir)
	}
	inTurn(len(dirs), func(i int, next func(error)) { dirs[i].KeepReserve(func() { next(nil) }) }, done)
}

// onFullDisk has this node resign as the leader of the quorum if there are other voters, because a
// leader writes more. Partitions move, too: see package replica.
func (b *Broker) onFullDisk() {
	if b.quorum == nil || len(b.quorum.Voters()) == 1 {
		return
	}
	if leader, epoch := b.quorum.LeaderAndEpoch(); leader == b.cfg.NodeID {
		b.quorum.Resign(epoch)
	}
}

// isStale reports whether the image may be old: other nodes commit metadata for which this one has
// no space, or that a hanging disk or a stalled link keeps from it.
func (b *Broker) isStale() bool {
	leader, _ := b.quorum.LeaderAndEpoch()
	return b.disk.IsStarving() && leader != b.cfg.NodeID || b.missesRemoval()
}

// closedDirs are the ids of the log directories that take no new partitions, since they have no space for records or an
// administrator has cordoned them; never nil.
func (b *Broker) closedDirs() [][16]byte {
	closed := [][16]byte{}
	for _, d := range b.dirs {
		if d.IsOnline() && !d.TakesLogs() {
			closed = append(closed, d.ID)
		}
	}
	return closed
}

// cordon marks the log directories that are to get no new partitions (KIP-1066), and has the controller told if others
// are than before.
func (b *Broker) cordon(img *metadata.Image) {
	cordoned, changed := b.cfg.CordonedDirs(api.DynamicConfig(b.cfg, img)), false
	for _, d := range b.dirs {
		was := d.IsCordoned
		d.IsCordoned = slices.Contains(cordoned, d.Path)
		changed = changed || d.IsCordoned != was
	}
	if changed && b.lifecycle != nil {
		b.lifecycle.onSpaceChange()
	}
}
