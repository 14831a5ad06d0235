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
		case p.role == Offline:
		case p.role == Opening:
			f(p.id, unknownOffset)
		case p.held, l.LogDir() == dir && (l.NextOffset() != l.LogEndOffset() || l.IsTruncating()):
			f(p.id, l.LogEndOffset())
		}
	}
}

// SetDiskHanging sets whether a disk of this broker hangs.
func (m *Manager) SetDiskHanging(is bool) { m.impaired[DiskHanging] = is }

// SetDemoted follows the controller's decision about a broker whose disk hangs. isStale means that
// the broker cannot write the metadata that names the new leaders.
func (m *Manager) SetDemoted(is, isStale bool) {
	m.setImpaired(Demoted, is)
	m.setImpaired(StaleMetadata, is && isStale)
	for _, f := range m.fetchers {
		f.schedule()
	}
	m.failTurnedAway()
}

// failTurnedAway ends the waiting requests of the leaders that no longer serve.
func (m *Manager) failTurnedAway() {
	for _, p := range m.partitions {
		if p.IsLeader() && p.turnsClientsAway() {
			p.activateIdle()
			p.failWaiting(kerr.NotLeaderForPartition)
		}
	}
}

func (m *Manager) setImpaired(i Impairment, is bool) {
	was := m.impaired[i]
	m.impaired[i] = is
	if is && !was {
		m.env.Event.Emit(&event.Event{
			Kind: event.BrokerImpaired, Peer: -1, Epoch: -1, Offset: -1, Note: i.String(),
		})
	}
}
