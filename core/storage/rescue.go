package storage

import (
	"cmp"
	"path"
	"slices"

	"github.com/lockstep/lockstep/disk"
)

// rescue writes the removed segments of a log that has stopped or is closing, from their open
// descriptors. Those are the last link to the records. It copies the bytes as they are, because
// the next start validates them and makes the indexes.
//
// A segment that it cannot read or has no space for stays missing, which the next start reports.
func (r *relinker) rescue(done func(error)) {
	l := r.log
	var open []segment
	for _, g := range l.segments.all() {
		if g.file != nil {
			g.file.Retain()
			open = append(open, segment{base: g.base, file: g.file, size: g.size})
		}
	}
	var failed error
	copyMissing := func(i int, next func(error)) {
		findFile(l.env.Disk, l.pathOf(open[i].base, logSuffix), func(found bool, err error) {
			if found || err != nil {
				next(err)
				return
			}
			r.copyBack(&open[i], func(err error) { failed = cmp.Or(failed, err); next(nil) })
		})
	}
	steps(func(err error) {
		for i := range open {
			open[i].file.Close()
		}
		done(cmp.Or(err, failed))
	},
		r.writeDir,
		func(next func(error)) { sequence(len(open), copyMissing, next) },
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) })
}

// beforeClose takes the result of a log's last writes, and rescues it if they have met a removal.
func (r *relinker) beforeClose(err error, done func(error)) {
	isNoticed := slices.ContainsFunc(r.noticed, func(g *segment) bool { return !g.removed })
	if r.log.home == nil || r.log.failure != nil || !isRemoval(err) && (err != nil || !isNoticed) {
		done(err)
		return
	}
	r.rescue(func(failed error) { done(cmp.Or(err, failed)) })
}

// copyBack gives a segment's bytes a new file of its name.
func (r *relinker) copyBack(g *segment, done func(error)) {
	l, name := r.log, r.log.pathOf(g.base, logSuffix)
	l.reportFile(name, errMissing)
	tmp := name + ".tmp" + cleanedSuffix // so it gets none of the space that the broker reserves
	l.env.Disk.Open(tmp, func(to disk.File, _ int64, err error) {
		if err != nil {
			done(err)
			return
		}
		most := scanBytes(l.env)
		buf := make([]byte, min(most, g.size))
		copyChunk := func(i int, next func(error)) {
			at := int64(i) * most
			g.file.ReadAt(buf[:min(most, g.size-at)], at, func(n int, err error) {
				if err != nil || n == 0 { // the last appends may be unwritten
					next(err)
					return
				}
				to.WriteAt([][]byte{buf[:n]}, at, next)
			})
		}
		end := func(err error) {
			if to.Close(); err == nil {
				done(nil)
				return
			}
			removeFile(l.env.Disk, tmp, func(error) { done(err) })
		}
		steps(end,
			func(next func(error)) { to.Truncate(0, next) },
			func(next func(error)) { sequence(int((g.size+most-1)/most), copyChunk, next) },
			to.Sync,
			func(next func(error)) { l.env.Disk.Rename(tmp, name, next) })
	})
}

// writeDir makes the log's directory again, with the files that say what it should hold. They
// precede the segments, so that a start after a crash knows which of those it lacks.
func (r *relinker) writeDir(done func(error)) {
	l, d := r.log, r.log.env.Disk
	var names []string
	list := func(next func(error)) {
		d.List(l.dir, func(found []string, err error) { names = found; next(err) })
	}
	ifMissing := func(name string, write func(next func(error))) func(func(error)) {
		return func(next func(error)) {
			if slices.Contains(names, name) {
				next(nil)
				return
			}
			write(next)
		}
	}
	steps(done,
		func(next func(error)) { d.Mkdir(l.dir, next) },
		list,
		ifMissing(mixedFile, func(next func(error)) {
			l.manifest.mixed.isSaved = false
			l.manifest.saveMark(next)
		}),
		ifMissing(partitionMetadataFile, func(next func(error)) {
			content := marshalPartitionMetadata(l.topicID)
			WriteFileAtomic(d, l.path(partitionMetadataFile), content, next)
		}),
		ifMissing(epochFile, l.checkpoint.write),
		ifMissing(ManifestFile, func(next func(error)) {
			l.manifest.stored = manifest{generation: l.manifest.stored.generation}
			l.manifest.save(next)
		}),
		func(next func(error)) { d.SyncDir(path.Dir(l.dir), next) })
}
