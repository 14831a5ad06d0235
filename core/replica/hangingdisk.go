package replica

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
)

// DiskWaits calls f for each replica that waits for a log directory to write, truncate or create
// its log. progress changes when the log advances.
func (m *Manager) DiskWaits(dir *storage.LogDir, f func(id event.Partition, progress int64)) {
	for _, p := range m.partitions {
		switch l := p.log; {
		case p.offline:
		case l == nil:
			f(p.id, unknownOffset)
		case p.held, l.LogDir() == dir && (l.NextOffset() != l.LogEndOffset() || l.IsTruncating()):
			f(p.id, l.LogEndOffset())
		}
	}
}

// SetDemoted follows the controller's decision about a broker whose disk hangs. A demoted broker
// does not fetch, so that it joins no ISR.
//
// isStale means that the broker cannot write the metadata that names the new leaders. It then turns
// clients away from all partitions that have another in-sync replica.
func (m *Manager) SetDemoted(is, isStale bool) {
	m.isDemoted, m.isStale = is, is && isStale
	for _, f := range m.fetchers {
		f.schedule()
	}
	for _, p := range m.partitions {
		if p.hasSuccessor() {
			p.activateIdle()
			p.failWaiting(kerr.NotLeaderForPartition)
		}
	}
}

// hasSuccessor reports whether this replica leads only in the old metadata of a demoted broker.
func (p *Partition) hasSuccessor() bool {
	return p.m.isStale && p.lead != nil && len(p.lead.isr.committed) > 1
}
