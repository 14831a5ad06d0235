package storage

import (
	"errors"
	"slices"

	"github.com/lockstep/lockstep/disk"
)

// snapshotSumAt returns where the log keeps the checksum of the producer snapshot at an offset. It
// keeps those at the bases of its segments, and one more.
func (l *Log) snapshotSumAt(offset int64) *uint32 {
	if g := l.segments.floor(offset); g != nil && g.base == offset {
		return &g.sums.snapshot
	}
	if l.lastSnapshot.offset != offset {
		l.lastSnapshot = snapshotSum{offset: offset}
	}
	return &l.lastSnapshot.sum
}

// writeSnapshot writes a producer snapshot, unless content is nil. The caller syncs the directory.
func (l *Log) writeSnapshot(offset int64, content []byte, done func(error)) {
	if content == nil {
		done(nil)
		return
	}
	write, sum := rewriteFile, checksum(content)
	if slices.Contains(l.snapshots, offset) {
		write = replaceFile // no batch may be left from which to derive it again
	}
	steps(done,
		func(next func(error)) {
			*l.snapshotSumAt(offset) = 0
			d := l.manifest.stored.find(offset)
			if d == nil || d.sums.snapshot == 0 || d.sums.snapshot == sum {
				next(nil)
				return
			}
			l.manifest.save(next)
		},
		func(next func(error)) { write(l.env.Disk, l.pathOf(offset, snapshotSuffix), content, next) },
		func(next func(error)) {
			if i, found := slices.BinarySearch(l.snapshots, offset); !found {
				l.snapshots = slices.Insert(l.snapshots, i, offset)
			}
			*l.snapshotSumAt(offset) = sum
			next(nil)
		})
}

// readSnapshot returns the content and the states of a producer snapshot. It removes one that is
// corrupt or torn, and returns no content for it or for a missing one.
func (l *Log) readSnapshot(offset int64, done func(content []byte, all []ProducerState, err error)) {
	var content []byte
	var all []ProducerState
	name, isTorn := l.pathOf(offset, snapshotSuffix), false
	readOptional(l.env.Disk, name, func(b []byte) (err error) {
		if all, err = parseSnapshot(b); err == nil {
			content, err = b, checkSum(l.snapshotSumAt(offset), b)
		} else {
			isTorn = l.cases.ExcusesSnapshot(*l.snapshotSumAt(offset) != 0)
		}
		return err
	}, func(err error) {
		switch {
		case isTorn || errors.Is(err, disk.ErrNotExist):
		case errors.Is(err, ErrCorrupt):
			l.reportFile(name, err)
		default:
			done(content, all, err)
			return
		}
		l.removeSnapshots(func(at int64) bool { return at == offset },
			func(err error) { done(nil, nil, err) })
	})
}

// saveSnapshot makes a snapshot durable, with its name and its checksum in the manifest.
func (l *Log) saveSnapshot(offset int64, content []byte, done func(error)) {
	steps(done,
		func(next func(error)) { l.writeSnapshot(offset, content, next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) },
		l.manifest.save)
}
