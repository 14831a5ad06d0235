package standby

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/backup"
)

const logsAtOnce = 128

// cutLogs leaves the logs of a cut, each with the cut's records and markers. All replicas of a
// partition get the same ones. It may be repeated after a crash.
func (s *store) cutLogs(c *backup.Cut) error {
	var keys []logKey
	inCut := map[logKey]*backup.CutPartition{}
	c.Each(func(p event.Partition, topicID [16]byte, at *backup.CutPartition) {
		if key := (logKey{p, topicID}); s.Hosts(p, topicID) {
			keys, inCut[key] = append(keys, key), at
		}
	})
	var others []event.Partition
	err := s.run(func(done func(error)) {
		s.logs.Each(func(l *storage.Log) {
			if inCut[keyOf(l)] == nil {
				others = append(others, l.Partition())
			}
		})
		done(nil)
	})
	if err == nil {
		err = s.eachOf(len(others), func(i int) error {
			return s.run(func(done func(error)) { s.logs.Delete(others[i], done) })
		})
	}
	if err != nil {
		return err
	}
	return s.eachOf(len(keys), func(i int) error {
		l := &storedLog{store: s, key: keys[i]}
		at, unixMs := inCut[keys[i]], c.Taken.UnixMilli()
		err := l.cutAt(at, unixMs)
		if err == nil && keys[i].Topic == config.ConsumerOffsets {
			err = l.evictMembers(at.LeaderEpoch+backup.EpochStep, unixMs)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", keys[i].Partition, err)
		}
		return nil
	})
}

func (s *store) eachOf(n int, job func(i int) error) error {
	errs := make([]error, n)
	s.Host.Parallel(n, logsAtOnce, func(i int) { errs[i] = job(i) })
	return cmp.Or(errs...)
}

// cutAt gives the markers the leader epoch of the new cluster. A consumer that has read further in
// the source then learns where the source's records end (KIP-320).
func (s *storedLog) cutAt(at *backup.CutPartition, unixMs int64) error {
	err := s.with(func(l *storage.Log, done func(error)) { l.TruncateTo(at.End, done) })
	if err != nil {
		return err
	}
	return s.with(func(l *storage.Log, done func(error)) {
		batches := slices.Concat(gap(l.NextOffset(), at.End, l.LatestEpoch()), at.Tail,
			markers(at.Markers, at.TailEnd(), at.LeaderEpoch+backup.EpochStep, unixMs))
		appendAll(l, batches, func(err error) {
			if err == nil && at.Start > l.LogStartOffset() {
				l.AdvanceLogStart(at.Start)
			}
			done(err)
		})
	})
}
