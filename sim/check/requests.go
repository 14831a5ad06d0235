package check

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Clients tell the checkers of their requests and of the responses.

// Placed judges an answer to a producer that waits for the leader alone (acks=1).
func (s *State) Placed(
	broker int32, id event.Partition, offset int64, crc uint32, producer int,
	now scheduler.Instant,
) {
	s.responses.Placed(broker, id, offset, crc, producer, now)
}

// StoredAs returns the checksum of a batch that a broker wrote as leader, found by its base offset,
// record count and latest timestamp.
func (s *State) StoredAs(
	broker int32, id event.Partition, offset int64, count int, maxTimestamp int64,
) (crc uint32, found bool) {
	return s.responses.StoredAs(broker, id, offset, count, maxTimestamp)
}

// Awaits reports whether a broker leads a partition and must take a batch when it is sent: it has
// it among the last of its producer and knows it again, or the batch follows the last of them.
func (s *State) Awaits(
	broker int32, id event.Partition, producerID int64, producerEpoch int16, sequence int32,
) (epoch int32, yes bool) {
	return s.idempotence.Awaits(broker, id, producerID, producerEpoch, sequence)
}

// Refused says that a broker refused a batch that it had to take, both when it was sent and when it
// was answered.
func (s *State) Refused(broker int32, id event.Partition, sequence int32, why string) Violation {
	return s.idempotence.Refused(broker, id, sequence, why)
}

// Ask takes a ListOffsets request that a client sends to a broker now.
func (s *State) Ask(broker int32, id event.Partition, timestamp int64, committed bool) *Question {
	return s.responses.Ask(broker, id, timestamp, committed)
}

// Listed judges the answer to a question.
func (s *State) Listed(q *Question, a Listed, client string, now scheduler.Instant) {
	s.responses.Listed(q, a, client, now)
}

// Fetching notes that a client sends a broker a Fetch with a current leader epoch.
func (s *State) Fetching(broker int32, id event.Partition, epoch int32, offset int64) Fetch {
	if s == nil {
		return Fetch{}
	}
	return s.tiered.Fetching(broker, id, epoch, offset)
}

// Fetched checks one partition of the response.
func (s *State) Fetched(
	f Fetch, broker int32, answer *kmsg.FetchResponseTopicPartition, readsCommitted bool,
	now scheduler.Instant,
) {
	if s != nil {
		s.tiered.Fetched(f, broker, answer, readsCommitted, now)
	}
}

// FetchedWithin compares a response's size with max_bytes and partition_max_bytes.
func (s *State) FetchedWithin(
	broker int32, resp *kmsg.FetchResponse, maxBytes, partitionMaxBytes int, now scheduler.Instant,
) {
	if s != nil {
		s.tiered.FetchedWithin(broker, resp, maxBytes, partitionMaxBytes, now)
	}
}

// ExpectDeletions turns I35 on.
func (s *State) ExpectDeletions(soundDisks bool) { s.storage.ExpectDeletions(soundDisks) }

// Deleting notes that a client sends DeleteRecords to a broker.
func (s *State) Deleting(broker int32, id event.Partition, offset int64) *Deletion {
	return s.storage.Deleting(broker, id, offset)
}

// DeletionAnswered checks the response.
func (s *State) DeletionAnswered(
	d *Deletion, err error, lowWatermark int64, steady func(broker int32) bool,
	now scheduler.Instant,
) {
	s.storage.DeletionAnswered(d, err, lowWatermark, steady, now)
}

// Deleted says that a client asked for everything below an offset to be deleted (DeleteRecords).
func (s *State) Deleted(id event.Partition, offset int64) { s.model.Deleted(id, offset) }

// WatchGroup says that only the simulator's own members and admin use a group. The checkers read
// the retention from the brokers' settings.
func (s *State) WatchGroup(id string, _ time.Duration) { s.coordinators.WatchGroup(id) }

// DeletingGroup does nothing.
//
// Deprecated: the checkers see the requests that delete groups and offsets.
func (s *State) DeletingGroup(string) {}

// GroupResponse begins to check a response that has come now, to a request that was sent then.
func (s *State) GroupResponse(
	group string, home event.Partition, broker int32, sent, now scheduler.Instant,
) *GroupResponse {
	if s == nil {
		return nil
	}
	return s.coordinators.GroupResponse(group, home, broker, sent, now)
}

// RequestedFromOutside notes a live client's request that permits a broker to discard data.
func (s *State) RequestedFromOutside(req kmsg.Request) { s.model.RequestedFromOutside(req) }
