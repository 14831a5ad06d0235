package sharestate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/metadata"
)

// onPrune deletes the records that nobody needs any more: those before the first snapshot that is
// still some key's last one. It does so when these snapshots are committed, because a successor that has
// not got one needs what was before it.
func (m *machine) onPrune() {
	m.pruneTimer.Reset(m.cfg.PruneInterval)
	if upTo := m.redundant(); upTo > m.pruned {
		m.log.Await(coordinator.AllApplied, coordinator.NoWitness, func(err error) {
			if err == nil {
				if m.isCostly {
					m.checkPrunable(upTo)
				}
				m.pruned = upTo
				m.prune(upTo)
			}
		})
	}
}

// redundant is the offset below which no record tells anything new.
func (m *machine) redundant() int64 {
	upTo := m.end
	for _, s := range m.states { // order: a minimum
		upTo = min(upTo, s.at)
	}
	return upTo
}

// onCold writes what has long not changed once more, so that the records before it can go. While
// nothing else changes there is nothing to gain.
func (m *machine) onCold() {
	m.freezeTimer.Reset(m.cfg.ColdInterval)
	now := m.log.Loop().UnixMilli()
	var records []coordinator.Record
	allCold := true
	keys := m.keys()
	slices.SortStableFunc(keys, func(a, b Key) int {
		return cmp.Compare(m.states[a].at, m.states[b].at)
	})
	for _, k := range keys {
		s := *m.states[k]
		allCold = allCold && s.written != s.created
		if now-s.written >= m.cfg.ColdInterval.Milliseconds() {
			s.SnapshotEpoch, s.written = s.SnapshotEpoch+1, now
			records = append(records, snapshotRecord(k, &s))
		}
	}
	if !allCold {
		// The oldest snapshot comes first. If it does not fit, the later ones would free nothing.
		m.appendEach(records)
	}
}

// appendEach gives each record its own batch. One batch of all could exceed max.message.bytes at
// every attempt. It stops at the first error.
func (m *machine) appendEach(records []coordinator.Record) {
	for one := range slices.Chunk(records, 1) {
		if m.log.Append(one, nil) != nil {
			return
		}
	}
}

func (m *machine) keys() []Key {
	return slices.SortedFunc(maps.Keys(m.states), Key.Compare)
}

// Compare orders keys.
func (k Key) Compare(o Key) int {
	return cmp.Or(cmp.Compare(k.Group, o.Group), slices.Compare(k.Topic[:], o.Topic[:]),
		cmp.Compare(k.Partition, o.Partition))
}

// forgetTopics deletes the states of topics that were deleted.
func (m *machine) forgetTopics(deleted []metadata.TopicRef) {
	isDeleted := make(map[[16]byte]bool, len(deleted))
	for _, t := range deleted {
		isDeleted[t.ID] = true
	}
	var keys []Key
	for k := range m.states { // order: sorted below
		if isDeleted[k.Topic] {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, Key.Compare)
	var records []coordinator.Record
	for _, k := range keys {
		records = append(records, tombstone(k))
	}
	m.appendEach(records) // what stays is in nobody's way
}
