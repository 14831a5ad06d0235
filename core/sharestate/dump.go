package sharestate

import "github.com/lockstep/lockstep/core/coordinator"

// Dump returns the states of a partition as records; see coordinator.Runtime.Dump.
func (c *Coordinator) Dump(partition int32) ([]coordinator.Replayed, bool) {
	return c.runtime.Dump(partition)
}

// Dump returns a snapshot of each key.
func (m *machine) Dump() (all []coordinator.Replayed) {
	for _, k := range m.keys() {
		snapshot := snapshotRecord(k, m.states[k])
		all = append(all, coordinator.Replayed{Record: snapshot, ProducerID: -1})
	}
	return all
}
