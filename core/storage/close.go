package storage

import (
	"encoding/hex"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/disk"
)

// Close writes and syncs everything, with indexes and a producer snapshot, and closes the files: the
// log can be opened with Clean. No call is taken from here on; appends under way are answered.
func (l *Log) Close(done func(error)) {
	if err := l.down(); err != nil {
		l.closeFiles()
		done(err)
		return
	}
	l.DropUnwritten()
	l.checkpoint.queueDeferred(nil)
	// A log that was opened clean and has not changed needs no write.
	if l.settled && !l.IsRewriting() && l.retention.freeing.running == 0 {
		l.closeFiles()
		l.env.Loop.Defer(func() { done(nil) })
		return
	}
	l.closed = true
	l.syncer.stopTimers()
	l.pipeline.queueAlone("close", func(next func(error)) {
		end := func(err error) { l.closeFiles(); next(err) }
		l.active.seal()
		steps(func(err error) { l.relinker.beforeClose(err, end) },
			l.rewriter.stop,
			l.retention.freeing.await,
			func(next func(error)) { l.active.file.Sync(next) },
			func(next func(error)) { closeIndexes(l, next) },
			func(next func(error)) { l.rewriteAborted(l.active, next) },
			func(next func(error)) { l.snapshots.write(l.next, l.snapshots.take(), next) },
			func(next func(error)) {
				l.syncer.noteSynced(l.written)
				l.env.Disk.SyncDir(l.dir, next)
			},
			l.manifest.saveIfRoom)
	}, done)
}

// closeIndexes writes the active segment's indexes. A segment with few records has an empty offset
// index, and an empty file that stays empty needs no fsync of its own.
//
// A killed process may have emptied the file only in the page cache. If a power loss brings its
// entries back, the last one points at no batch, and recovery walks the segment.
func closeIndexes(l *Log, done func(error)) {
	g := l.active
	if len(g.index.entries) > 0 {
		l.writeIndexes(g, rewriteFile, done)
		return
	}
	l.env.Disk.Open(l.pathOf(g.base, indexSuffix), func(f disk.File, size int64, err error) {
		if err != nil {
			done(err)
			return
		}
		f.Close()
		if size > 0 {
			l.writeIndexes(g, rewriteFile, done)
			return
		}
		times := g.times.marshal()
		g.sums.index, g.sums.times = checksum(nil), checksum(times)
		rewriteFile(l.env.Disk, l.pathOf(g.base, timeIndexSuffix), times, done)
	})
}

// closeFiles drops what the log holds; regions and slices given out stay readable.
func (l *Log) closeFiles() {
	l.closed = true
	l.generation++
	l.syncer.stopTimers()
	l.recent.releaseAll()
	l.isCounted = false
	l.countSegments()
	l.snapshots.noteTaken()
	l.env.State.Main(statelimit.Producers).Touch()
	l.env.State.Main(statelimit.Transactions).Touch()
	for _, g := range slices.Concat(l.segments.all(), l.retention.leaving, l.segments.dropped) {
		g.close()
	}
}

// Delete removes the log with its directory, which is renamed first, so that a crash half way leaves
// nothing that looks like a log. Everything under way is answered with KAFKA_STORAGE_ERROR.
func (l *Log) Delete(done func(error)) {
	if l.down() != nil {
		l.closeFiles()
		done(ErrOffline)
		return
	}
	l.closed, l.deleted = true, true
	l.generation++
	l.syncer.stopTimers()
	l.pipeline.abort(ErrOffline)
	l.upkeep.abort(ErrOffline)
	l.setPatient(false) // the space that is waited for may be what this gives
	gone := l.deletedName()
	l.pipeline.queueAlone("delete", func(next func(error)) {
		steps(func(err error) { l.home.onError(err); next(err) },
			l.rewriter.stop,
			l.retention.freeing.await,
			func(next func(error)) { l.closeFiles(); l.setPatient(true); next(nil) },
			func(next func(error)) { renameFile(l.env.Disk, l.dir, gone, next) },
			func(next func(error)) { l.env.Disk.SyncDir(path.Dir(l.dir), next) },
			func(next func(error)) { removeFile(l.env.Disk, gone, next) })
	}, done)
}

const deleteSuffix = "-delete"

func (l *Log) deletedName() string {
	return path.Join(path.Dir(l.dir), uniqueName(l.partition, l.env.Rand("storage/delete/"+l.dir), deleteSuffix))
}

// uniqueName is Kafka's "topic-partition.uniqueId" with a suffix, at most 255 bytes.
func uniqueName(p event.Partition, r *rand.Rand, suffix string) string {
	var id [16]byte
	for i := range id {
		id[i] = byte(r.Uint64())
	}
	end := "-" + strconv.Itoa(int(p.Index)) + "." + hex.EncodeToString(id[:]) + suffix
	return p.Topic[:min(len(p.Topic), maxFileName-len(end))] + end
}
