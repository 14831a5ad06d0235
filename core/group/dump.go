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

// dumpMembership returns the records of the members and their target assignment.
func (c *modernGroup[A, X]) dumpMembership() []coordinator.Record {
	records := []coordinator.Record{c.targetMetadataRecord(c.assignmentEpoch, c.assignedAt)}
	for _, mb := range c.sorted() {
		records = append(records, c.typ.memberRecord(mb), c.typ.currentRecord(mb))
	}
	for _, id := range sortedKeys(c.target) {
		records = append(records, c.typ.targetRecord(id, c.target[id]))
	}
	return records
}

func (c *consumerGroup) dump() []coordinator.Record {
	records := append(c.dumpMembership(), c.epochRecord(c.epoch, c.metadataHash))
	for _, regex := range sortedKeys(c.regexes) {
		records = append(records, c.regexRecord(regex, c.regexes[regex]))
	}
	return records
}

func (c *shareGroup) dump() []coordinator.Record {
	return append(c.dumpMembership(), c.epochRecord(c.epoch, c.metadataHash),
		c.readyRecord(c.ready))
}

func (c *streamsGroup) dump() []coordinator.Record {
	records := append(c.dumpMembership(), c.epochRecord(c.epoch, c.metadataHash, c.streamsEpoch))
	if c.topology != nil {
		records = append(records, c.topologyRecord(c.topology))
	}
	return records
}
