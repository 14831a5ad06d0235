package tier

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// shard is this broker's copy of one partition of the metadata topic. It reads on demand.
//
// Its table is always a prefix of the committed records, but perhaps an old one: even a sync may
// reach a deposed leader. So each decision that deletes data must be safe on an old table.
type shard struct {
	m     *Manager
	index int32

	topicID   [16]byte
	table     *table
	loaded    bool  // the table has caught up once; a half-read table answers nothing
	next      int64 // the offset to read
	lastEpoch int32 // of the record before it
	checked   int32 // the leader epoch in which the leader last agreed with lastEpoch

	running bool
	current []func() // wait for the sync that runs
	later   []func() // came after it began
	retry   scheduler.Timer

	reads, writes outage
}

var (
	errNoTopic   = errors.New("the topic does not exist yet")
	errTruncated = errors.New("the partition has lost records")
)

// shardOf returns the shard with a partition's segments, or nil if the topic does not exist.
func (m *Manager) shardOf(p remotelog.Partition) *shard {
	topic := m.needs.Image().Topic(m.needs.MetadataTopic)
	if topic == nil || len(topic.Partitions) == 0 {
		return nil
	}
	return m.shardAt(remotelog.MetadataPartition(p, len(topic.Partitions)))
}

func (m *Manager) shardAt(index int32) *shard {
	for i := int32(len(m.shards)); i <= index; i++ {
		s := &shard{m: m, index: i}
		s.reset()
		m.shards = append(m.shards, s)
	}
	return m.shards[index]
}

// reset forgets all records.
func (s *shard) reset() {
	s.table, s.loaded, s.next, s.lastEpoch, s.checked = newTable(), false, 0, -1, -1
}

// sync calls done, in a later turn, when the table has all records that are committed now. It
// retries until it succeeds.
func (s *shard) sync(done func()) {
	s.later = append(s.later, done)
	if !s.running {
		s.running = true
		s.m.env.Loop.Defer(s.begin)
	}
}

// hurry ends a backoff, because the partition may have another leader.
func (s *shard) hurry() {
	if s.retry != nil && s.retry.Stop() {
		s.retry.Reset(0)
	}
}

func (s *shard) begin() {
	if s.m.stopped {
		return
	}
	s.current, s.later = append(s.current, s.later...), nil
	reg, err := s.registration()
	if err != nil {
		s.end(err)
		return
	}
	if reg.TopicID != s.topicID {
		s.topicID = reg.TopicID
		s.reset()
	}
	s.listOffset(reg, latestOffset, func(end int64, err error) {
		switch {
		case err != nil:
			s.end(err)
		case end < s.next:
			s.end(errTruncated)
		default:
			s.readUpTo(reg, end)
		}
	})
}

// registration returns the partition if it has a leader.
func (s *shard) registration() (*metadata.Partition, error) {
	reg := s.m.needs.Image().Partition(s.partition())
	switch {
	case reg == nil:
		return nil, errNoTopic
	case reg.Leader == metadata.NoLeader:
		return nil, kerr.LeaderNotAvailable
	}
	return reg, nil
}

func (s *shard) partition() event.Partition {
	return event.Partition{Topic: s.m.needs.MetadataTopic, Index: s.index}
}

// readUpTo fetches at least once from a new leader, which then checks that it has our last record.
func (s *shard) readUpTo(reg *metadata.Partition, end int64) {
	if s.next >= end && s.checked == reg.LeaderEpoch {
		s.end(nil)
		return
	}
	s.fetch(reg, func(batches []byte, err error) {
		switch {
		case err == kerr.OffsetOutOfRange:
			s.skipDeleted(reg, end)
		case err != nil:
			s.end(err)
		default:
			s.checked = reg.LeaderEpoch
			s.take(reg, end, batches)
		}
	})
}

// skipDeleted continues at the partition's log start, if retention has deleted records.
func (s *shard) skipDeleted(reg *metadata.Partition, end int64) {
	s.listOffset(reg, earliestOffset, func(start int64, err error) {
		switch {
		case err != nil:
			s.end(err)
		case start <= s.next:
			s.end(errTruncated)
		default:
			s.next, s.lastEpoch = start, -1
			s.readUpTo(reg, end)
		}
	})
}

func (s *shard) take(reg *metadata.Partition, end int64, batches []byte) {
	var d entries
	var err error
	from := s.next
	async.OffloadSlow(s.m.env.Loop, func() { d, err = decodeEntries(batches, from) }, func() {
		if err == nil && d.next == from && from < end {
			err = kerr.OffsetNotAvailable
		}
		if err != nil || s.m.stopped {
			s.end(err)
			return
		}
		for i := range d.all {
			s.table.apply(&d.all[i], s.m.now())
		}
		if d.next > from {
			s.next, s.lastEpoch = d.next, d.lastEpoch
		}
		if d.skipped != nil {
			s.m.emit(event.RemoteMetadataFailing, fmt.Sprintf("%s: %v", s.partition(), d.skipped))
		}
		s.readUpTo(reg, end)
	})
}

func (s *shard) end(err error) {
	if s.m.stopped {
		return
	}
	if err == errTruncated {
		s.reset()
	}
	if err != nil {
		s.reads.fail(s, err)
		s.retry = s.m.after(s.m.backoff(s.reads.failures), s.begin)
		return
	}
	s.reads.succeed(s)
	waiting := s.current
	s.loaded, s.current, s.retry = true, nil, nil
	if s.running = len(s.later) > 0; s.running {
		s.m.env.Loop.Defer(s.begin)
	}
	for _, done := range waiting {
		done()
	}
}
