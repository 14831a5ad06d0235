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

// settleSnapshotsAfter makes the snapshot at each segment's base after an offset durable. A crash
// may have interrupted those rolls.
//
//  1. The broker is killed after a roll, before it has written or fsynced the snapshot.
//  2. It restarts, and retention deletes the segment with a producer's last batch.
//  3. The next crash makes it forget the producer, so it appends a retry of that batch again.
func (l *Log) settleSnapshotsAfter(offset int64, done func(error)) {
	all := l.segments.from(offset)
	all = slices.DeleteFunc(all, func(g *segment) bool { return g.base == offset })
	sequence(len(all), func(i int, next func(error)) {
		base := all[i].base
		l.readOrDeriveSnapshot(base, func() bool { return true }, func(content []byte, err error) {
			if err != nil || content == nil { // corrupt batches wait for their repair
				next(err)
				return
			}
			// The bytes are the same, so a crash cannot harm them. An fsync alone would leave out
			// pages whose earlier fsync has failed.
			rewriteFile(l.env.Disk, l.pathOf(base, snapshotSuffix), content, next)
		})
	}, done)
}

// settleSnapshot writes the snapshot of a roll. If the roll took none, because a truncation had
// cleared the producer states, it derives one while the log has all the batches for that.
func (l *Log) settleSnapshot(seg *segment, taken []byte, done func(error)) {
	if taken != nil || !l.keepProducers {
		l.writeSnapshot(seg.base, taken, done)
		return
	}
	generation, first := l.generation, l.segments.first()
	isWanted := func() bool {
		return !seg.removed && !l.incomplete.is && generation == l.generation &&
			first == l.segments.first() && len(l.leaving) == 0
	}
	l.readOrDeriveSnapshot(seg.base, isWanted, func(_ []byte, err error) { done(err) })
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
