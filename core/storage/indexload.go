package storage

import (
	"cmp"
	"errors"
	"math"

	"github.com/lockstep/lockstep/disk"
)

// withIndex calls done when a segment's indexes are in memory, or the segment has left the log: at
// once if they are. It builds them again if their files are missing or corrupt.
//
// A truncation needs the indexes too, so a load is no job that another truncation could end.
func (l *Log) withIndex(g *segment, done func(error)) {
	if g.indexed {
		l.useIndex(g)
		done(nil)
		return
	}
	retry := func() {
		if err := l.down(); err != nil || g.removed { // it has failed, or is deleted
			done(err)
			return
		}
		l.withIndex(g, done)
	}
	if l.moving {
		l.afterMove = append(l.afterMove, retry)
		return
	}
	if queue := l.loadQueueOf(g); queue.begin(indexLoads, retry) {
		l.loadIndex(g, queue, func(err error) { l.useIndex(g); done(err) })
	}
}

func (l *Log) loadIndex(g *segment, queue *loadQueue, done func(error)) {
	readIndexes(l, g, func(made *segment, name string, err error) {
		defer queue.end(indexLoads)
		switch {
		case g.removed:
			removeOpenedIndexes(l, g, done)
		case g.indexed:
			done(nil)
		case g.file == nil: // the log is closed
			done(ErrOffline)
		case isCorruption(err) || errors.Is(err, disk.ErrNotExist):
			l.reportFile(name, err)
			l.buildIndex(g, rewriteFile, done)
		case err != nil:
			done(err)
		default:
			g.sums.index, g.sums.times = made.sums.index, made.sums.times
			g.adoptIndex(made.index, made.times)
			l.useIndex(g)
			l.checkIdentity(g, done)
		}
	})
}

// removeOpenedIndexes follows a read or a write of the indexes of a segment that has left the log
// meanwhile. Opening a file creates it, so that may have undone the removal.
func removeOpenedIndexes(l *Log, g *segment, done func(error)) {
	successor := l.segments.floor(g.base)
	if l.down() != nil || l.moving || successor != nil && successor.base == g.base {
		done(nil) // the names are not this segment's any more
		return
	}
	remove := func(suffix string) func(func(error)) {
		name := l.pathOf(g.base, suffix)
		return func(next func(error)) { removeFile(l.env.Disk, name, next) }
	}
	steps(done, remove(indexSuffix), remove(timeIndexSuffix))
}

// readIndexes returns a segment with the indexes and their checksums, or the file that has failed.
func readIndexes(l *Log, g *segment, done func(made *segment, name string, err error)) {
	made, name := &segment{sums: g.sums}, ""
	read := func(suffix string, sum *uint32, parse func([]byte) error) func(func(error)) {
		return func(next func(error)) {
			name = l.pathOf(g.base, suffix)
			readOptional(l.env.Disk, name, func(b []byte) error {
				return cmp.Or(parse(b), checkSum(sum, b))
			}, next)
		}
	}
	steps(func(err error) { done(made, name, err) },
		read(indexSuffix, &made.sums.index, func(b []byte) (err error) {
			made.index, err = parseIndex(b, g.size)
			return err
		}),
		read(timeIndexSuffix, &made.sums.times, func(b []byte) (err error) {
			made.times, err = parseTimeIndex(b)
			return err
		}))
}

func (s *segment) adoptIndex(index offsetIndex, times timeIndex) {
	s.index, s.times, s.indexed, s.stored = index, times, true, true
	if last := times.last(); last.timestamp > s.maxTimestamp {
		s.maxTimestamp, s.maxTimestampOffset = last.timestamp, s.base+int64(last.relative)
	}
}

// indexBuild makes a segment's indexes from its batches, and stores them.
type indexBuild struct {
	job
	made *segment
	// isReplacing: the segment had indexes in memory. A truncation may cut those meanwhile, and the
	// build must not undo that. A truncation of a segment without indexes loads them first.
	isReplacing bool
}

// buildIndex runs an indexBuild.
func (l *Log) buildIndex(g *segment, write fileWriter, done func(error)) {
	b := &indexBuild{newJob(l, g, samePositions), newSegment(g.base, g.createdMs), g.indexed}
	g.builds++
	l.indexBuilds++
	steps(func(err error) {
		g.builds--
		l.indexBuilds--
		done(err)
	}, b.scan, func(next func(error)) { b.store(write, next) })
}

// scan leaves corrupt ranges to an inspection, which knows the log's epochs.
func (b *indexBuild) scan(done func(error)) {
	l, g := b.log, b.seg
	o, reader := walkOptions(l, g, g.size, l.segmentEnd(g)), newJob(l, g, anyLog)
	if o.CompactedBelow = math.MaxInt64; g.cuts > 0 {
		o.End = NoEnd // the file still has the truncated batches
	}
	visit := func(s *Span) bool { b.made.addSpan(s, l.config.IndexIntervalBytes); return true }
	reader.walk(g, o, visit, done)
}

func (b *indexBuild) store(write fileWriter, done func(error)) {
	switch g, made := b.seg, b.made; {
	case g.removed:
		done(nil)
	case g.file == nil: // another log may have its directory by now
		done(ErrOffline)
	case b.isReplacing && b.isStale():
		done(errAbandoned)
	default:
		if g.isTimeGuessed = made.isTimeGuessed; g.isTimeGuessed {
			made.guessTime(b.log.segmentEnd(g), g.latestMs(b.log.env.Loop.UnixMilli()))
			b.log.inspector.suspect(g)
		}
		made.seal()
		g.maxTimestamp, g.maxTimestampOffset = made.maxTimestamp, made.maxTimestampOffset
		g.adoptIndex(made.index, made.times)
		b.log.writeIndexes(g, write, func(err error) {
			b.log.manifest.saveSoon()
			if err == nil && g.removed {
				removeOpenedIndexes(b.log, g, done)
				return
			}
			done(err)
		})
	}
}
