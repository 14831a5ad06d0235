package fault

import (
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

func (c *Chaos) slowDisk(s *Strike, n *cluster.Node) {
	if !c.claim(s, "disk "+n.Name) {
		return
	}
	before, d := n.Written, c.diskOf(s, n)
	s.did = func() bool { return n.Written > before && s.Fault.Size > 1 }
	d.SetSlow(s.Fault.Size)
	s.undo = func() { d.SetSlow(1) }
}

func (c *Chaos) freezeDisk(s *Strike, n *cluster.Node) {
	if !c.claim(s, "disk "+n.Name) {
		return
	}
	d := c.diskOf(s, n)
	stuck := d.Stuck()
	s.did = func() bool { return d.Stuck() > stuck }
	d.Freeze()
	s.undo = d.Thaw
}

// breakDisk fails operations of a disk. If the node noticed it is started again, with the disk repaired.
func (c *Chaos) breakDisk(s *Strike, n *cluster.Node) {
	if !n.Up() || !c.claim(s, "process "+n.Name) || !c.claim(s, "disk "+n.Name) {
		return
	}
	size, d := s.Fault.Size, c.diskOf(s, n)
	if size == schedule.ForgottenSync && !c.allows(s, n) {
		return
	}
	switch {
	case size == schedule.FailedSyncs:
		d.FailSyncs(disk.ErrIO)
		c.forgetFailedSyncs(s, n, d)
	case size == schedule.FailedWrite:
		d.FailNext(simdisk.OpWrite, disk.ErrIO)
	case size == schedule.FailedSync, size == schedule.ForgottenSync:
		d.FailNext(simdisk.OpSync, disk.ErrIO)
		c.forgetFailedSyncs(s, n, d)
	case size >= schedule.FailedAside:
		part := schedule.AsideFiles[(size-schedule.FailedAside)%int64(len(schedule.AsideFiles))]
		op := simdisk.OpWrite
		if size >= schedule.FailedAsideSync {
			op = simdisk.OpSync
			c.forgetFailedSyncs(s, n, d)
		}
		d.FailNextOf(func(name string) bool { return strings.Contains(name, part) }, op, disk.ErrIO)
	default:
		d.FailWrites(disk.ErrIO)
	}
	s.did = func() bool { return n.IsOffline() || d.HasFailedSync() }
	s.undo = func() {
		if n.Forgetful {
			c.checkOffline(n, d)
			c.evictLater(c.cacheRand(s, n), n)
		}
		if n.Repair(); s.did() {
			n.Restart()
		}
	}
}

// restartOnLateFailure restarts a process that acts on a failed write only after the heal: it was
// paused, or its start has waited for other logs.
func (c *Chaos) restartOnLateFailure(n *cluster.Node, incarnation int) {
	c.world.After(pollEvery, func() {
		switch {
		case n.Incarnation != incarnation || !n.Up():
		case n.IsOffline():
			n.Restart()
		case !n.Ready:
			c.restartOnLateFailure(n, incarnation)
		}
	})
}

// fillDisk leaves a disk no space. The node is not started again: it is to go on by itself when there is some.
func (c *Chaos) fillDisk(s *Strike, n *cluster.Node) {
	if n.Up() && c.claim(s, "disk "+n.Name) {
		c.fill(s, n)
	}
}

func (c *Chaos) fill(s *Strike, n *cluster.Node) {
	before, d := n.Filled, c.diskOf(s, n)
	d.SetCapacity(max(d.Used(), 1))
	s.did = func() bool { return n.Filled > before }
	s.undo = func() { d.SetCapacity(0) }
}

// forgetFailedSyncs has an fsync fail as on ext4 and XFS: its bytes never reach the device, although
// reads see them and the next fsync succeeds. They vanish when the page cache evicts them. The
// budget counts that as a power loss. If it allows none, the pages stay dirty.
func (c *Chaos) forgetFailedSyncs(s *Strike, n *cluster.Node, d *simdisk.Disk) {
	if c.budget.allows(n, s.Fault.Kind) {
		d.ForgetFailedSyncs(true)
		n.Forgetful = true
		c.harms.Lose(n.ID, harm.Unsynced)
	}
}

// checkOffline judges that a broker has stopped using a disk that failed a sync. One that stands still has not heard of it.
func (c *Chaos) checkOffline(n *cluster.Node, d *simdisk.Disk) {
	compared := c.checks.Compare(judge.I13)
	if d.HasFailedSync() && n.Up() && !n.Loop.Paused() && !n.Stopping && !n.IsOffline() {
		compared.Fail("P8", fmt.Sprintf("an fsync of broker %d failed", n.ID),
			"broker %d keeps using a disk after a failed fsync", n.ID)
	}
}

// diskOf is the disk that a fault strikes: of several any, by the fault's luck.
func (c *Chaos) diskOf(s *Strike, n *cluster.Node) *simdisk.Disk {
	if len(n.More) == 0 {
		return n.Disk
	}
	if s.Fault.Kind == schedule.FailingDisk && c.plans(schedule.Rebalance) {
		return n.More[0] // the command is to meet a broker that keeps running
	}
	return n.Disks()[c.rand(s.Fault).IntN(1+len(n.More))]
}
