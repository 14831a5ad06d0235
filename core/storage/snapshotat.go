package storage

import (
	"errors"
	"slices"

	"github.com/lockstep/lockstep/disk"
)

// snapshotAt returns the producer snapshot at an offset on disk, below which the log is durable. If
// no valid file has it, the log derives it and writes the file. The error is ErrTruncated if the
// log is truncated or moved meanwhile, or loses the offset. done may run before snapshotAt returns.
func (l *Log) snapshotAt(offset int64, done func([]byte, error)) {
	generation := l.generation
	check := func() error {
		if err := l.down(); err != nil {
			return err
		}
		if !l.isSteady() || generation != l.generation || offset < l.segments.first().base {
			return ErrTruncated
		}
		return nil
	}
	if err := check(); err != nil {
		done(nil, err)
		return
	}
	var content []byte
	// As a task of upkeep it runs at no time at which a truncation or a roll changes the snapshots.
	l.upkeep.queue("producer snapshot", func(next func(error)) {
		l.readOrDeriveSnapshot(offset, func() bool { return check() == nil }, func(b []byte, err error) {
			if content = b; check() != nil && errors.Is(err, ErrOffline) {
				err = nil // the log was closed, which is no failure of its disk
			}
			next(err)
		})
	}, func(err error) {
		if err == nil {
			err = check()
		}
		if err == nil && content == nil { // corrupt batches wait for their repair
			err = ErrTruncated
		}
		done(content, err)
	})
}

// ensureSnapshots calls snapshotAt for each offset, and stops at the first error.
func (l *Log) ensureSnapshots(offsets []int64, done func(error)) {
	sequence(len(offsets), func(i int, next func(error)) {
		l.snapshotAt(offsets[i], func(_ []byte, err error) { next(err) })
	}, done)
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

// missingSnapshots returns the ends of those closed segments that no snapshot follows, neither on
// disk nor on its way there.
func (l *Log) missingSnapshots(segments []*segment) (ends []int64) {
	for _, g := range segments {
		end := l.segmentEnd(g)
		_, has := slices.BinarySearch(l.snapshots, end)
		has = has || slices.Contains(l.unsettled, settling{seg: g, end: end, hasSnapshot: true})
		if !has && l.keepProducers && g != l.active {
			ends = append(ends, end)
		}
	}
	return ends
}

// readOrDeriveSnapshot ends early, without content or error, once isWanted reports false.
func (l *Log) readOrDeriveSnapshot(offset int64, isWanted func() bool, done func([]byte, error)) {
	if !isWanted() {
		done(nil, nil)
		return
	}
	ReadFile(l.env.Disk, l.pathOf(offset, snapshotSuffix), func(b []byte, err error) {
		if err == nil {
			_, err = parseSnapshot(b)
		}
		if !errors.Is(err, ErrCorrupt) && !errors.Is(err, disk.ErrNotExist) || !isWanted() {
			done(b, withoutBadFile(err))
			return
		}
		l.loadProducers(offset, offset, nil, func(p producers, err error) {
			if err != nil || !isWanted() || !p.replayed.isComplete() {
				done(nil, err)
				return
			}
			content := marshalSnapshot(p.sorted())
			l.insertSnapshot(offset, content, func(err error) { done(content, err) })
		})
	})
}

// withoutBadFile is err, unless that only says that a file is corrupt or missing.
func withoutBadFile(err error) error {
	if errors.Is(err, ErrCorrupt) || errors.Is(err, disk.ErrNotExist) {
		return nil
	}
	return err
}

// insertSnapshot durably writes a snapshot that may lie before others.
func (l *Log) insertSnapshot(offset int64, content []byte, done func(error)) {
	rewriteFile(l.env.Disk, l.pathOf(offset, snapshotSuffix), content, func(err error) {
		if err != nil {
			done(err)
			return
		}
		if i, found := slices.BinarySearch(l.snapshots, offset); !found {
			l.snapshots = slices.Insert(l.snapshots, i, offset)
		}
		l.env.Disk.SyncDir(l.dir, done)
	})
}
