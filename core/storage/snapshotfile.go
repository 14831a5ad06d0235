package storage

import (
	"errors"
	"slices"

	"github.com/lockstep/lockstep/disk"
)

// snapshotFiles is a log's producer snapshots on disk.
type snapshotFiles struct {
	log     *Log
	offsets []int64     // sorted
	last    snapshotSum // of the latest one that was written, or that a clean shutdown left
}

// sumAt returns where the log keeps the checksum of the producer snapshot at an offset. It
// keeps those at the bases of its segments, and one more.
func (f *snapshotFiles) sumAt(offset int64) *uint32 {
	if g := f.log.segments.floor(offset); g != nil && g.base == offset {
		return &g.sums.snapshot
	}
	if f.last.offset != offset {
		f.last = snapshotSum{offset: offset}
	}
	return &f.last.sum
}

// write writes a producer snapshot, unless content is nil. The caller syncs the directory.
func (f *snapshotFiles) write(offset int64, content []byte, done func(error)) {
	l := f.log
	if content == nil {
		done(nil)
		return
	}
	write, sum := rewriteFile, checksum(content)
	if slices.Contains(f.offsets, offset) {
		write = replaceFile // no batch may be left from which to derive it again
	}
	steps(done,
		func(next func(error)) {
			*f.sumAt(offset) = 0
			d := l.manifest.stored.find(offset)
			if d == nil || d.sums.snapshot == 0 || d.sums.snapshot == sum {
				next(nil)
				return
			}
			l.manifest.save(next)
		},
		func(next func(error)) { write(l.env.Disk, l.pathOf(offset, snapshotSuffix), content, next) },
		func(next func(error)) {
			if i, found := slices.BinarySearch(f.offsets, offset); !found {
				f.offsets = slices.Insert(f.offsets, i, offset)
			}
			*f.sumAt(offset) = sum
			next(nil)
		})
}

// read returns the content and the states of a producer snapshot. It removes one that is
// corrupt or torn, and returns no content for it or for a missing one.
func (f *snapshotFiles) read(
	offset int64, done func(content []byte, all []ProducerState, err error),
) {
	l := f.log
	var content []byte
	var all []ProducerState
	name, isTorn := l.pathOf(offset, snapshotSuffix), false
	readOptional(l.env.Disk, name, func(b []byte) (err error) {
		if all, err = parseSnapshot(b); err != nil {
			isTorn = l.cases.ExcusesSnapshot(*f.sumAt(offset) != 0)
		} else if err = checkBelow(all, offset); err == nil {
			content, err = b, checkSum(f.sumAt(offset), b)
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
		f.remove(func(at int64) bool { return at == offset },
			func(err error) { done(nil, nil, err) })
	})
}

// save makes a snapshot durable, with its name and its checksum in the manifest.
func (f *snapshotFiles) save(offset int64, content []byte, done func(error)) {
	l := f.log
	steps(done,
		func(next func(error)) { f.write(offset, content, next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) },
		l.manifest.save)
}

// take is the content of a producer snapshot at the next offset, nil for none.
func (f *snapshotFiles) take() []byte {
	l := f.log
	if !l.keepProducers || l.rebuilder.isRunning || l.incomplete.is {
		return nil
	}
	if l.LacksProducers() {
		return nil // the next start would take an empty snapshot for the leader's
	}
	return marshalSnapshot(l.producers.sorted())
}

// load reads the last good snapshot that is not beyond upTo, and its offset; without one
// the log's first base.
func (f *snapshotFiles) load(upTo int64, done func(from int64, all []ProducerState, err error)) {
	at := f.floor(upTo)
	if at < 0 {
		done(f.log.segments.first().base, nil, nil)
		return
	}
	f.read(at, func(content []byte, all []ProducerState, err error) {
		if err == nil && content == nil {
			f.load(upTo, done)
			return
		}
		done(at, all, err)
	})
}

// remove removes the producer snapshots whose offset matches.
func (f *snapshotFiles) remove(match func(offset int64) bool, done func(error)) {
	l := f.log
	var gone []int64
	for _, at := range f.offsets {
		if match(at) {
			gone = append(gone, at)
		}
	}
	if len(gone) == 0 {
		done(nil)
		return
	}
	f.offsets = slices.DeleteFunc(f.offsets, match)
	steps(done,
		func(next func(error)) {
			sequence(len(gone), func(i int, next func(error)) {
				removeFile(l.env.Disk, l.pathOf(gone[i], snapshotSuffix), next)
			}, next)
		},
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) })
}

// SnapshotProducers writes a producer snapshot at the end of a log, in the background. A later
// truncation then replays only the batches after it, and not the whole segment.
//
// It removes the other snapshots within segments, except the newest one at or below each offset of
// keep. It does nothing unless all appends are durable.
func (m *Manager) SnapshotProducers(l *Log, keep []int64) {
	f, offset := &l.snapshots, l.next
	if l.down() != nil || l.synced < offset || !l.isSteady() || l.producers.isEmpty() {
		return
	}
	isSpare := func(at int64) bool {
		if g := l.segments.floor(at); at == offset || g != nil && g.base == at {
			return false
		}
		return !slices.ContainsFunc(keep, func(k int64) bool { return f.floor(k) == at })
	}
	content := f.take()
	l.upkeep.queue("snapshot producers", func(done func(error)) {
		spare := slices.DeleteFunc(slices.Clone(f.offsets), func(at int64) bool { return !isSpare(at) })
		steps(done,
			func(next func(error)) { f.write(offset, content, next) },
			func(next func(error)) {
				f.remove(func(at int64) bool { return slices.Contains(spare, at) }, next)
			})
	}, nil)
}

// floor is the offset of the last snapshot that is not beyond upTo, or -1.
func (f *snapshotFiles) floor(upTo int64) int64 {
	at := int64(-1)
	for _, s := range f.offsets {
		if s <= upTo {
			at = s
		}
	}
	return at
}
