package standby

import (
	"fmt"
	"math"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/backup"
)

// A promotion replays a log's batches after its last producer snapshot. So a log gets a snapshot
// when it has grown by snapshotBytes, and the time of a promotion does not depend on its size.
const (
	snapshotBytes   = 1 << 20
	snapshotsAtOnce = 64
)

// bounds are what the kept cuts need of a log.
type bounds struct {
	start, stable      int64 // the lowest ones
	lastStart, lastEnd int64 // the highest ones
	ends               []int64
}

// keep protects the records of the cuts that are durable in the state, and of no others.
func (s *store) keep(cuts []*backup.Cut) error {
	all := map[logKey]*bounds{}
	for _, c := range cuts {
		c.Each(func(p event.Partition, topicID [16]byte, at *backup.CutPartition) {
			if !s.Hosts(p, topicID) {
				return
			}
			b := all[logKey{p, topicID}]
			if b == nil {
				b = &bounds{start: math.MaxInt64, stable: math.MaxInt64}
				all[logKey{p, topicID}] = b
			}
			b.start, b.stable = min(b.start, at.Start), min(b.stable, at.Stable)
			b.lastStart, b.lastEnd = max(b.lastStart, at.Start), max(b.lastEnd, at.End)
			b.ends = append(b.ends, at.End)
		})
	}
	return s.run(func(done func(error)) {
		s.bounds = all
		done(nil)
	})
}

// startBackground starts compaction and scrubbing.
func (s *store) startBackground() error {
	return s.run(func(done func(error)) {
		s.cleaner = storage.NewCleaner(s.logs, core.CleanerConfig(s.Config, config.Dynamic{}, s.Memory))
		s.cleaner.Limit = s
		rate, interval := s.Config.Scrub(config.Dynamic{})
		s.logs.StartScrubbing(storage.ScrubConfig{BytesPerSecond: rate, Interval: interval})
		done(nil)
	})
}

// CleanableEnd implements the Limit of storage.Cleaner.
func (s *store) CleanableEnd(l *storage.Log) int64 { return s.limits[keyOf(l)] }

// trim deletes the records and logs that no cut has and the source has deleted. starts has the log
// start offsets of the source for logs without a cut.
func (s *store) trim(follows func(event.Partition, [16]byte) bool, starts map[logKey]int64) error {
	return s.run(func(done func(error)) {
		var unused []logKey
		snapshots := 0
		s.logs.Each(func(l *storage.Log) {
			key := keyOf(l)
			b := s.bounds[key]
			switch {
			case b != nil:
				startAt(l, b.start)
			case follows(key.Partition, key.topicID) && s.Hosts(key.Partition, key.topicID):
				startAt(l, starts[key])
			default:
				unused = append(unused, key)
			}
			if b != nil && s.grown[key] >= snapshotBytes && snapshots < snapshotsAtOnce {
				s.logs.SnapshotProducers(l, b.ends)
				delete(s.grown, key)
				snapshots++
			}
		})
		for _, key := range unused {
			delete(s.grown, key)
			s.logs.Delete(key.Partition, func(error) {}) // see onDirFailure
		}
		done(nil)
	})
}

func startAt(l *storage.Log, start int64) {
	if start = min(start, l.HighWatermark()); start > l.LogStartOffset() {
		l.AdvanceLogStart(start)
		l.DeleteOldSegments(func(error) {}) // see onDirFailure
	}
}

// tidy does what a broker does now and then, and returns a warning for each corrupt log.
func (s *store) tidy() (warnings []string, err error) {
	if err := s.deleteStrays(); err != nil {
		return nil, err
	}
	err = s.run(func(done func(error)) {
		s.logs.Each(func(l *storage.Log) {
			l.DeleteOldSegments(func(error) {}) // it also expires producers
			if len(l.CorruptRanges()) > 0 {
				warnings = append(warnings, fmt.Sprintf("%s: %s", l.Partition(), describeCorruption(l)))
			}
		})
		s.logs.Checkpoint(done)
	})
	return warnings, err
}

// deleteStrays deletes the logs that were set aside, unless a kept cut has their topic.
func (s *store) deleteStrays() error {
	return s.run(func(done func(error)) {
		isNeeded := map[[16]byte]bool{}
		for key := range s.bounds { // order: into a map
			isNeeded[key.topicID] = true
		}
		s.logs.DeleteStrays(func(topicID [16]byte) bool { return isNeeded[topicID] }, done)
	})
}

// takeNews returns what has happened to the logs after the last call.
func (s *store) takeNews() (n news, err error) {
	err = s.run(func(done func(error)) {
		n, s.news = s.news, news{}
		done(nil)
	})
	return n, err
}
