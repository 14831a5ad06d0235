package tier

import (
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// write appends records of a partition to its shard; see shard.write.
func (m *Manager) write(
	p remotelog.Partition, headers []record.RecordHeader, records []remotelog.Record,
	done func(error),
) {
	s := m.shardOf(p)
	if s == nil {
		m.env.Loop.Defer(func() { done(errNoTopic) })
		return
	}
	s.write(headers, records, done)
}

// update returns the record that moves a segment to a state.
func (m *Manager) update(s *remotelog.Segment, state remotelog.State) remotelog.Record {
	return remotelog.Record{Type: remotelog.UpdateRecord, Segment: remotelog.Segment{
		Partition: s.Partition, ID: s.ID, Broker: m.cfg.NodeID,
		EventTime: m.env.Loop.UnixMilli(), Custom: s.Custom, State: state,
	}}
}

// lookup returns the table's state of a segment, or nil.
func (m *Manager) lookup(s *remotelog.Segment) *segment {
	if shard := m.shardOf(s.Partition); shard != nil {
		return shard.table.segments[s.ID]
	}
	return nil
}

// createInterval is the least time between two requests to create the metadata topic.
const createInterval = 500 * time.Millisecond

// createTopic asks the controller for the metadata topic, once for all partitions that need it.
func (m *Manager) createTopic() {
	if m.creating {
		return
	}
	m.creating = true
	m.env.Loop.Defer(m.needs.Create)
	m.after(createInterval, func() { m.creating = false })
}
