package check

import (
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// quorumRecovery is what the disks held before `lockstepd recover` first wrote to one of them.
type quorumRecovery struct {
	source      heldMetadata // the copy that the command chose
	definitions []string     // in that copy

	from            int32 // the node with that copy
	synced, written int64 // where the copy ended on the disk, and in the page cache
}

// hasLostUnsynced reports whether the chosen copy has lost records since, but only ones that were
// never fsynced. A power loss takes those whatever the command does.
func (q *quorumRecovery) hasLostUnsynced(s *State) bool {
	end := s.metadataEndOnDisk(q.from, s.in.File)
	return q.synced <= end && end < q.written
}

// Recovering says that `lockstepd recover` is about to write to a stopped node, and has chosen the
// metadata of source. If the command is repeated after a crash, its first choice counts, unless a
// power loss has shortened that copy.
func (m *MetadataCopies) Recovering(node, source int32, lastEpoch int32, now scheduler.Instant) {
	if m.recovery != nil && !m.recovery.hasLostUnsynced(m.s) {
		return
	}
	s := m.s
	s.now = now
	img, err := s.imageOnDisk(source)
	s.compared(judge.I22)
	if err != nil {
		s.violate("P12", "I22", s.did(node, "ran recover"),
			"recover on node %d chose the metadata of node %d, which cannot be replayed: %v",
			node, source, err)
		return
	}
	m.recovery = &quorumRecovery{
		definitions: definitions(img), from: source,
		synced:  s.metadataEndOnDisk(source, s.in.Durable),
		written: s.metadataEndOnDisk(source, s.in.File),
	}
	if m.forked {
		return
	}
	m.recovery.source, m.held = s.metadataOnDisk(source, s.in.File), nil
	for _, h := range m.readDisks() {
		s.compared(judge.I22)
		switch isLeftOut := h.end > m.recovery.source.end; {
		case isLeftOut && h.epoch >= lastEpoch:
			s.violate("P12", "I22", s.did(node, "ran recover"),
				"recover on node %d chose the metadata of node %d, which lacks the committed "+
					"record %s that the disk of node %d holds",
				node, source, recordName(s.metadata.id, m.recovery.source.end), h.node)
		case isLeftOut, h.node == node:
			// No disk shows that a record of an older epoch was committed after the source's last
			// record was written (Raft, figure 8). So a copy is enough.
			m.kept = append(m.kept, h)
		}
	}
}

// Recovered says that the command has succeeded. The node's disk must have all that the chosen copy
// defined. The committed log continues at the end of the node's new snapshot.
func (m *MetadataCopies) Recovered(node int32, now scheduler.Instant) {
	s, before := m.s, m.recovery
	s.now, m.recovery, m.exposed = now, nil, 0
	if before == nil {
		return // Recovering has found a violation
	}
	img, err := s.imageOnDisk(node)
	s.compared(judge.I22)
	if err != nil {
		s.violate("P12", "I22", s.did(node, "ran recover"),
			"recover on node %d wrote metadata that cannot be replayed: %v", node, err)
		return
	}
	after := definitions(img)
	for _, d := range before.definitions {
		s.compared(judge.I22)
		if !slices.Contains(after, d) {
			s.violate("P12", "I22", s.did(node, "ran recover"),
				"recover on node %d wrote metadata without %s, which a surviving disk held",
				node, d)
			return
		}
	}
	if !m.forked {
		m.continueAt(s.metadataOnDisk(node, s.in.Durable), before.source.end)
		s.undoLostChanges(img)
		s.noteVacancies(img)
	}
}

// continueAt moves the committed log to a recovered snapshot, which has the old log up to an offset.
func (m *MetadataCopies) continueAt(snapshot heldMetadata, kept int64) {
	s, c := m.s, &m.s.metadata.committed
	s.compared(judge.I22)
	if kept < c.end && !s.excuses.take(DisksLost) {
		s.violate("P4", "I22", s.did(snapshot.node, "ran recover"),
			"the committed record %s is lost, because no surviving disk held it",
			recordName(s.metadata.id, kept))
	}
	c.end, c.unknown = snapshot.end, snapshot.end
	m.held = []heldMetadata{snapshot}
}

// undoLostChanges follows a recovered image that lacks the last changes to the set of partitions.
// A deleted topic that is back promises nothing of its old records. An added partition that is gone
// from all disks may be added again, with the same topic id and from leader epoch 0.
func (s *State) undoLostChanges(img *metadata.Image) {
	hasRecords := func(r *replica) bool { return len(r.slots) > 0 }
	for _, p := range s.partitions {
		switch exists := p.in(img) != nil; {
		case p == s.metadata || img.TopicByID(p.topicID) == nil:
		case exists && p.deleted:
			s.forgetCommitted(p, 0, p.committed.lastLeader(p)+1)
		case !exists && !slices.ContainsFunc(p.replicas, hasRecords):
			s.retire(p)
		}
	}
}

// retire makes later events of a partition's name and topic id those of a new partition.
func (s *State) retire(p *partition) {
	delete(s.topics, incarnation{p.id, p.topicID})
	delete(s.names, p.id)
	s.known = nil
	p.deleted = true
	p.topicID[0] ^= 0xff // so that no event and no image matches it
}

// noteVacancies tells I21 since when the recovered partitions have no leader. No event says so.
func (s *State) noteVacancies(img *metadata.Image) {
	for _, p := range s.partitions {
		if reg := p.in(img); reg != nil && reg.Leader < 0 && p.vacancy(reg.LeaderEpoch) == nil {
			p.vacancies = append(p.vacancies, vacancy{epoch: reg.LeaderEpoch, since: s.now})
		}
	}
}
