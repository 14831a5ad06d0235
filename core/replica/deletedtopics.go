package replica

import (
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
)

// A log is deleted when the metadata says so: its topic was deleted, or the partition was moved to other brokers. A log of which the metadata
// says nothing is set aside. The metadata log may have been damaged, or lost with its disk; the directory may have been copied from another broker.

// deletedTopic is one that the image had, and has no more.
type deletedTopic struct {
	name string
	told bool // by a record of the metadata log; not, if it is only missing in a snapshot
}

// noteDeletedTopics remembers what was deleted until each log that this may concern has been looked at.
func (m *Manager) noteDeletedTopics(d *metadata.Delta) {
	if d == nil {
		return
	}
	for _, t := range d.Deleted {
		m.deletedTopics[t.ID] = deletedTopic{t.Name, !d.Snapshot}
	}
}

func (m *Manager) forgetDeletedTopics() {
	if m.started && len(m.busy) == 0 {
		clear(m.deletedTopics)
	}
}

// isDeleted reports whether the metadata says that a log is not needed any more, or there is nothing in it.
func (m *Manager) isDeleted(l *storage.Log) bool {
	if l.NextOffset() == 0 || m.deletedTopics[l.TopicID()].told {
		return true
	}
	t := m.image.TopicByID(l.TopicID())
	if t == nil {
		return false
	}
	reg := t.Partition(l.Partition().Index)
	// Recovered metadata may lack the reassignment that brought the log here.
	return reg != nil && !reg.HasReplica(m.cfg.NodeID) && !reg.WasRecoveredSince(l.LatestEpoch())
}

// isUnnamed reports whether a log with records does not say of which topic it is, and can only be p's: it has p's name, and the metadata knows no other topic that
// had it. An empty log in its place would lead, after a clean shutdown, and take the records from all replicas.
func (m *Manager) isUnnamed(l *storage.Log, p *Partition) bool {
	reg := m.image.Partition(p.id)
	if l.TopicID() != [16]byte{} || l.NextOffset() == 0 || reg == nil || l.LatestEpoch() > reg.LeaderEpoch {
		return false
	}
	for id, d := range m.deletedTopics { // order: whether there is any
		if d.name == p.id.Topic && id != p.topicID {
			return false
		}
	}
	return true
}
