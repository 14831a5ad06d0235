package fault

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/schedule"
)

// loseVolume has a node start without a volume.
func (c *Chaos) loseVolume(s *Strike, n *cluster.Node) {
	disks := n.Disks()
	at := int(s.Fault.Size/2) % len(disks)
	if !n.Up() || !c.claim(s, "process "+n.Name) || !c.claim(s, "disk "+n.Name) || !c.allows(s, n) || at == 0 && !c.mayForget(s, n) {
		return
	}
	clusterID := n.MetaProperties().ClusterID
	n.Crash(s.Fault.Size%2 == 1)
	c.harms.Lose(n.ID, harm.Synced)
	isNew := n.IsNew
	n.IsNew = false // the operator does not know
	volume := disks[at].Mount(simdisk.Volume{})
	s.did = func() bool { return !volume.IsEmpty() }
	c.witness.Unmounted(n.ID, func(p event.Partition) bool { return volume.HasDir(p.String()) })
	n.Start()
	s.undo = func() {
		// A node that has derived another cluster id from its voters has promised them nothing.
		isOfCluster := clusterID == "" || n.MetaProperties().ClusterID == clusterID
		if !n.IsBroker() && n.Up() && n.Broker.Raft() != nil && isOfCluster {
			// Other voters count on what it has promised: the mount point is its disk from here on.
			c.witness.Restored(n.ID, false)
			return
		}
		if n.Up() {
			n.Crash(false)
		}
		disks[at].Mount(volume)
		n.IsNew = isNew
		c.witness.Mounted(n.ID, func(p event.Partition) bool { return n.HasElsewhere(p, at) })
		n.Start()
	}
}

// mayForget reports whether a node may start without its metadata log. Where voters are static, nodes that start with empty directories form
// a new cluster, as on the first day: nothing tells a majority that has forgotten everything from one that never was. So a majority
// of the voters always remembers.
func (c *Chaos) mayForget(s *Strike, n *cluster.Node) bool {
	if c.procedure != nil {
		return false
	}
	forgetful := 1
	for _, k := range c.Active {
		if other := c.cluster.ByName(k.target); k.Fault.Kind.Has(schedule.TakesMetadata) && other != nil && other != n && other.IsController() && !k.hasRecovered(other) {
			forgetful++
		}
	}
	return !n.IsController() || 2*forgetful < c.cluster.FewestVoters()
}

// swapVolumes has two nodes start with each other's volume.
func (c *Chaos) swapVolumes(s *Strike, n *cluster.Node) {
	peer := c.cluster.ByName(s.peer)
	if s.Fault.Size == 1 {
		peer = n
	}
	if c.procedure != nil || !n.Up() || peer == nil || !peer.Up() || peer == n && len(n.More) == 0 || !c.claim(s, "process "+n.Name) || peer != n && !c.claim(s, "process "+peer.Name) {
		return
	}
	one, other := n.Disk, peer.Disk
	if peer == n {
		other = n.More[0]
	}
	isSwapped := false
	swap := func() {
		isSwapped = !isSwapped
		for _, m := range []*cluster.Node{n, peer} {
			if m.Up() {
				m.Crash(false)
			}
			c.witness.Swapped(m.ID, isSwapped)
		}
		other.Mount(one.Mount(other.Mount(simdisk.Volume{})))
		n.Start()
		if peer != n {
			peer.Start()
		}
	}
	swap()
	s.did, s.undo = happened, swap
}
