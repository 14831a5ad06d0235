package replica

import (
	"slices"

	"github.com/lockstep/lockstep/core/storage"
)

// This file handles replicas whose log directory has no space for records. Their data is good, so
// the broker goes on serving it, and it follows the leaders again when there is space. Until then
// other replicas lead, if any are in sync. For that the broker tells the controller that the
// replica is in no directory, which is how Kafka's brokers give up a replica (KIP-858). The
// controller takes it out of the ISR, elects another leader, and elects no replica without a
// directory.

// onSpaceChange follows a log directory that got full, or has space again.
func (m *Manager) onSpaceChange(d *storage.LogDir) {
	if m.stopped {
		return
	}
	for _, p := range m.partitions {
		if p.isOnline() && p.log.LogDir() == d {
			if p.markers != nil {
				p.markers.RepeatMarkers()
			}
			p.freeSpace()
			m.assign.submit(p)
		}
	}
}

// cedes reports whether the replica leaves the ISR for want of space. The last replica in sync does
// not, because no other one could lead.
func (p *Partition) cedes() bool {
	if !p.resignsBy(AssignReplicasToDirs) || p.reg.Leader < 0 {
		return false
	}
	return p.reg.Leader != p.m.cfg.NodeID || len(p.reg.ISR) > 1 || p.stepsDown()
}

// stepsDown reports whether the last replica in sync gives up the lead for a moment. It does if it
// has accepted batches for which there is no space, in a segment that could be removed without
// them. A leader cannot take back offsets that it has assigned. A replica that begins a new leader
// epoch can.
func (p *Partition) stepsDown() bool {
	return p.IsLeader() && p.watcher == nil && p.log.IsHeldByUnwritten()
}

// awaitsElection reports whether the broker has to tell the controller once more where the replica
// is: it may lead a partition without a leader. Apache Kafka's controller elects no leader when it
// first learns of the directory, but when it hears of it again.
func (p *Partition) awaitsElection() bool {
	self := p.m.cfg.NodeID
	last := len(p.reg.ISR) == 1 && p.reg.ISR[0] == self || len(p.reg.ISR) == 0 && slices.Contains(p.reg.ELR, self)
	return p.has(DiskFull) && p.reg.Leader < 0 && last
}

// freeSpace deletes old segments at once in a full directory. Elsewhere they wait for the next
// check.
func (p *Partition) freeSpace() {
	if !p.has(DiskFull) {
		return
	}
	p.DeleteOldSegments(func() {})
	if p.reg != nil && p.stepsDown() {
		p.m.assign.submit(p)
	}
}
