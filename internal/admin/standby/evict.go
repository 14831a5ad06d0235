package standby

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/backup"
)

// evictMembers appends the removal of the groups' members to a log of __consumer_offsets. A member
// that survives the disaster then joins again, and resumes at the committed offsets of the cut.
//
// Counter-example without it:
//  1. The cut ends a log at 10. A member reads up to 20 in the source, and commits 20 to the
//     promoted cluster, which still has its member id and generation.
//  2. The log grows to 25, and another member takes the partition.
//  3. That member does not validate the committed offset's leader epoch, and skips 10 records.
func (s *storedLog) evictMembers(leaderEpoch int32, unixMs int64) error {
	eviction := group.Eviction{}
	end, err := s.replay(eviction.Replay)
	if errors.Is(err, storage.ErrCorrupt) && len(s.brokers) == 1 {
		return nil // no other replica has to get the same records, and the broker reports it
	} else if err != nil {
		return fmt.Errorf("reading the members of its groups: %w", err)
	}
	var batches []record.Batch
	for _, records := range eviction.Batches(backup.EpochStep, unixMs) {
		b := record.NewBuilder(nil, record.BatchOptions{
			BaseOffset: end, LeaderEpoch: leaderEpoch, ProducerID: record.NoProducerID,
		})
		for _, r := range records {
			b.Append(unixMs, r.Key, r.Value)
		}
		batches, end = append(batches, b.Build()), end+int64(len(records))
	}
	return s.with(func(l *storage.Log, done func(error)) { appendAll(l, batches, done) })
}

// replay visits the records outside of transactions, and returns the log end offset.
func (s *storedLog) replay(visit func(key, value []byte)) (end int64, err error) {
	var next int64
	err = s.with(func(l *storage.Log, done func(error)) {
		next, end = l.LogStartOffset(), l.LogEndOffset()
		done(nil)
	})
	var scratch record.Scratch
	for err == nil && next < end {
		var content []byte
		content, next, err = s.read(next, end)
		for err == nil && len(content) > 0 {
			var b record.Batch
			if b, content, err = record.Parse(content); err != nil {
				break
			}
			if next = b.NextOffset(); !b.IsTransactional() && !b.IsControl() {
				_ = b.Each(&scratch, func(r record.Record) error { // as the coordinator's load does
					visit(r.Key, r.Value)
					return nil
				})
			}
		}
	}
	return end, err
}
