package storage

import (
	"errors"
	"slices"
)

// snapshotLookup finds the producer snapshot at an offset.
type snapshotLookup struct {
	job
	offset  int64
	content []byte // nil: not found yet, or corrupt batches wait for their repair
}

// lookUp returns the producer snapshot at an offset on disk, below which the log is durable. If
// no valid file has it, the log derives it and writes the file. The error is ErrTruncated if the
// log is truncated or moved meanwhile, or loses the offset. done may run before lookUp returns.
func (f *snapshotFiles) lookUp(offset int64, done func([]byte, error)) {
	l := f.log
	s := &snapshotLookup{job: newJob(l, nil, steadyLog), offset: offset}
	if !s.isWanted() {
		done(nil, s.checkForCaller(ErrTruncated))
		return
	}
	// As a task of upkeep it runs at no time at which a truncation or a roll changes the snapshots.
	l.upkeep.queueAs(passing, "producer snapshot", func(next func(error)) {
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

// read takes the snapshot from its file, or else derives it.
func (s *snapshotLookup) read(done func(error)) {
	if !s.isWanted() {
		done(nil)
		return
	}
	s.log.snapshots.read(s.offset, func(content []byte, _ []ProducerState, err error) {
		switch s.content = content; {
		case err != nil || content != nil:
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
	l.rebuilder.load(s.offset, s.offset, nil, func(p producers, err error) {
		if err != nil || !s.isWanted() || !p.replayed.isComplete() {
			done(err)
			return
		}
		l.rebuilder.recall(&p, s.offset)
		s.content = marshalSnapshot(p.sorted())
		steps(done,
			func(next func(error)) { l.snapshots.write(s.offset, s.content, next) },
			func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) })
	})
}

// settle makes the snapshots of the segments from an offset on durable, and removes torn
// ones. A crash may have interrupted the roll or the truncation that wrote them.
func (f *snapshotFiles) settle(from int64, done func(error)) {
	l := f.log
	all := l.segments.from(from)
	sequence(len(all), func(i int, next func(error)) {
		base, name := all[i].base, l.pathOf(all[i].base, snapshotSuffix)
		if !slices.Contains(f.offsets, base) {
			next(nil)
			return
		}
		f.read(base, func(content []byte, _ []ProducerState, err error) {
			if err != nil || content == nil {
				next(err)
				return
			}
			// An fsync alone would leave out pages whose earlier fsync has failed.
			rewriteFile(l.env.Disk, name, content, next)
		})
	}, done)
}
