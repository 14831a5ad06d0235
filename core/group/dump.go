package group

import (
	"github.com/lockstep/lockstep/core/coordinator"
)

// Dump returns the groups and offsets as records; see coordinator.Runtime.Dump. It includes
// defaults for which the log needs no record, such as the first epoch of a group.
func (m *machine) Dump() (all []coordinator.Replayed) {
	add := func(producer int64, records ...coordinator.Record) {
		for _, r := range records {
			all = append(all, coordinator.Replayed{Record: r, ProducerID: producer})
		}
	}
	for _, g := range m.sorted() {
		add(-1, m.dumpMembers(g.id)...)
		for _, at := range g.offsets.sorted() {
			add(-1, offsetRecord(g.id, at, g.offsets[at]))
		}
		for _, at := range g.sortedPending() {
			for _, producer := range g.pending[at] {
				o := m.transactions[producer][pendingKey{g.id, at}]
				add(producer, offsetRecord(g.id, at, o))
			}
		}
	}
	return all
}

func (m *machine) dumpMembers(id string) []coordinator.Record {
	if c := m.consumer(id); c != nil {
		return c.dump()
	}
	if c := m.share(id); c != nil {
		return c.dump()
	}
	if c := m.streams(id); c != nil {
		return c.dump()
	}
	if c := m.classic(id); len(c.members) == 0 || c.protocol != nil {
		return []coordinator.Record{c.record()}
	}
	return nil // the first rebalance has not chosen a protocol yet
}

func (c *consumerGroup) dump() []coordinator.Record {
	records := []coordinator.Record{
		c.epochRecord(c.epoch, c.metadataHash),
		c.targetMetadataRecord(c.assignmentEpoch, c.assignedAt),
	}
	for _, id := range sortedKeys(c.members) {
		records = append(records, c.memberRecord(c.members[id]), c.currentRecord(c.members[id]))
	}
	for _, id := range sortedKeys(c.target) {
		records = append(records, c.targetRecord(id, c.target[id]))
	}
	for _, regex := range sortedKeys(c.regexes) {
		records = append(records, c.regexRecord(regex, c.regexes[regex]))
	}
	return records
}

func (c *shareGroup) dump() []coordinator.Record {
	records := []coordinator.Record{
		c.epochRecord(c.epoch, c.metadataHash),
		c.targetMetadataRecord(c.assignmentEpoch, c.assignedAt),
		c.readyRecord(c.ready),
	}
	for _, id := range sortedKeys(c.members) {
		records = append(records, c.memberRecord(c.members[id]), c.currentRecord(c.members[id]))
	}
	for _, id := range sortedKeys(c.target) {
		records = append(records, c.targetRecord(id, c.target[id]))
	}
	return records
}

func (c *streamsGroup) dump() []coordinator.Record {
	records := []coordinator.Record{
		c.epochRecord(), c.targetMetadataRecord(c.assignmentEpoch, c.assignedAt),
	}
	if c.topology != nil {
		records = append(records, c.topologyRecord(c.topology))
	}
	for _, id := range sortedKeys(c.members) {
		records = append(records, c.memberRecord(c.members[id]), c.currentRecord(c.members[id]))
	}
	for _, id := range sortedKeys(c.target) {
		records = append(records, c.targetRecord(id, c.target[id]))
	}
	return records
}
