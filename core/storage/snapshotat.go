package storage

import (
	"errors"
	"slices"

	"github.com/lockstep/lockstep/disk"
)

// snapshotLookup finds the producer snapshot at an offset.
type snapshotLookup struct {
	job
	offset  int64
	content []byte // nil: not found yet, or corrupt batches wait for their repair
}

// snapshotAt returns the producer snapshot at an offset on disk, below which the log is durable. If
// no valid file has it, the log derives it and writes the file. The error is ErrTruncated if the
// log is truncated or moved meanwhile, or loses the offset. done may run before snapshotAt returns.
func (l *Log) snapshotAt(offset int64, done func([]byte, error)) {
	s := &snapshotLookup{job: newJob(l, nil, steadyLog), offset: offset}
	if !s.isWanted() {
		done(nil, s.checkForCaller(ErrTruncated))
		return
	}
	// As a task of upkeep it runs at no time at which a truncation or a roll changes the snapshots.
	l.upkeep.queue("producer snapshot", func(next func(error)) {
		s.read(func(err error) {
			if !s.isWanted() && errors.Is(err, ErrOffline) {
				err = nil // the log was closed, which is no failure of its disk
			}
			next(err)
		})
	}, func(err error) {
		if err == nil && (!s.isWanted() || s.content == nil) {
			err = s.checkForCaller(ErrTruncated)
		}
		done(s.content, err)
	})
}

func (s *snapshotLookup) isWanted() bool {
	return !s.isStale() && s.offset >= s.log.segments.first().base
}

func (s *snapshotLookup) path() string { return s.log.pathOf(s.offset, snapshotSuffix) }

// read takes the snapshot from its file, or else derives it.
func (s *snapshotLookup) read(done func(error)) {
	if !s.isWanted() {
		done(nil)
		return
	}
	ReadFile(s.log.env.Disk, s.path(), func(b []byte, err error) {
		if err == nil {
			_, err = parseSnapshot(b)
		}
		switch {
		case !errors.Is(err, ErrCorrupt) && !errors.Is(err, disk.ErrNotExist):
			s.content = b
			done(err)
		case s.isWanted():
			s.derive(done)
		default:
			done(nil)
		}
	})
}

// derive replays the batches, and durably writes the snapshot, which may lie before others.
func (s *snapshotLookup) derive(done func(error)) {
	l := s.log
	l.loadProducers(s.offset, s.offset, nil, func(p producers, err error) {
		if err != nil || !s.isWanted() || !p.replayed.isComplete() {
			done(err)
			return
		}
		s.content = marshalSnapshot(p.sorted())
		steps(done,
			func(next func(error)) { rewriteFile(l.env.Disk, s.path(), s.content, next) },
			func(next func(error)) {
				if i, found := slices.BinarySearch(l.snapshots, s.offset); !found {
					l.snapshots = slices.Insert(l.snapshots, i, s.offset)
				}
				l.env.Disk.SyncDir(l.dir, next)
			})
	})
}

// settleSnapshots makes the snapshots of the segments from an offset on durable, and removes torn
// ones. A crash may have interrupted the roll or the truncation that wrote them.
func (l *Log) settleSnapshots(from int64, done func(error)) {
	all := l.segments.from(from)
	sequence(len(all), func(i int, next func(error)) {
		base, name := all[i].base, l.pathOf(all[i].base, snapshotSuffix)
		if !slices.Contains(l.snapshots, base) {
			next(nil)
			return
		}
		readExisting(l.env.Disk, name, func(content []byte, err error) {
			if err == nil {
				_, err = parseSnapshot(content)
			}
			switch {
			case isCorruption(err):
				l.removeSnapshots(func(at int64) bool { return at == base }, next)
			case err != nil:
				next(err)
			default: // an fsync alone would leave out pages whose earlier fsync has failed
				rewriteFile(l.env.Disk, name, content, next)
			}
		})
	}, done)
}
