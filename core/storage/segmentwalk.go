package storage

import (
	"errors"
	"math"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// segmentWalk feeds a Walker from a segment's file, as a part of a job.
type segmentWalk struct {
	job    *job
	seg    *segment
	file   disk.File
	walker *Walker
	visit  func(*Span) bool
	done   func(error)
}

// walkOptions describes the first size bytes of a segment, which end at an offset.
func walkOptions(l *Log, g *segment, size, end int64) WalkOptions {
	o := WalkOptions{
		Size: size, Base: g.base, End: end, Durable: math.MaxInt64,
		CompactedBelow: l.compactedBelow(), cachedBelow: math.MaxInt64,
		largest: l.largestBatch(), misplaced: g.misplaced, chunk: scanBytes(l.env),
		identity: g.identity(),
	}
	if g.bypassesCache {
		o.cachedBelow = 0
	}
	if tiny, is := tinyChunk(l.env); is {
		o.chunk = record.HeaderSize + tiny
	}
	return o
}

// walk visits the spans of a segment until visit returns false. done gets errAbandoned, or the
// failure of the disk as a whole; an unreadable sector is a corrupt span. done may run before walk
// returns.
func (j *job) walk(g *segment, o WalkOptions, visit func(*Span) bool, done func(error)) {
	file := g.file
	file.Retain()
	w := &segmentWalk{job: j, seg: g, file: file, walker: NewWalker(o), visit: visit}
	w.done = func(err error) {
		file.Close()
		done(err)
	}
	w.read()
}

func (w *segmentWalk) read() {
	r, more := w.walker.Next()
	if !more {
		w.done(nil)
		return
	}
	file := w.file
	if r.IsUncached {
		file = uncachedFile{file}
	}
	file.ReadAt(r.Buf, r.Pos, func(n int, err error) {
		switch err = w.job.check(err); {
		case err == nil:
			w.feed(n, nil)
		case errors.Is(err, disk.ErrIO):
			w.onUnreadable(err)
		default:
			w.done(err)
		}
	})
}

// onUnreadable tells a bad sector from a failed disk, which cannot read another file either.
func (w *segmentWalk) onUnreadable(readErr error) {
	l := w.job.log
	w.seg.bypassesCache = true
	probeFile(l.env.Disk, l.path(partitionMetadataFile), func(err error) {
		switch {
		case w.job.isStale():
			w.done(errAbandoned)
		case errors.Is(err, disk.ErrIO):
			w.done(readErr)
		default:
			w.feed(0, readErr)
		}
	})
}

// feed passes the result of a read to the walker.
func (w *segmentWalk) feed(n int, readErr error) {
	if readErr == nil && w.walker.o.isInline {
		w.take(w.walker.Feed(n, nil))
		return
	}
	var spans []Span
	w.job.log.env.Loop.Offload(func() { spans = w.walker.Feed(n, readErr) }, func() {
		if w.job.isStale() {
			w.done(errAbandoned)
			return
		}
		w.take(spans)
	})
}

func (w *segmentWalk) take(spans []Span) {
	for i := range spans {
		if !w.visit(&spans[i]) {
			w.done(nil)
			return
		}
	}
	w.read()
}
