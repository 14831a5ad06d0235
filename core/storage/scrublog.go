package storage

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/disk"
)

// The metadata log has no Manager. Its owner scrubs it, and repairs it with a snapshot.

// Scrub validates the segments that the log has now, and reports to the function of OnCorruption.
// It first pauses for the bytes that the caller has read itself. A closed log never calls done.
func (l *Log) Scrub(bytesPerSecond, read int64, done func()) {
	pause := func(bytes int64, then func()) {
		l.env.Loop.AfterFunc(time.Duration(bytes*int64(time.Second)/bytesPerSecond), func() {
			if l.down() == nil {
				then()
			}
		})
	}
	all := slices.DeleteFunc(l.segments.all(), func(g *segment) bool {
		return g.file == nil || g.base >= l.written
	})
	scrub := func(i int, next func(error)) {
		if l.segments.floor(all[i].base) != all[i] {
			next(nil)
			return
		}
		s := newSegmentScrub(l, all[i], bytesPerSecond)
		var onChunk func(int64, scrubResult)
		onChunk = func(bytes int64, result scrubResult) {
			if result == scrubGoesOn {
				pause(bytes, func() { s.read(onChunk) })
				return
			}
			if result == scrubCorrupt {
				s.seg.bypassesCache = true
				l.Suspect(s.seg.base)
			}
			pause(bytes+scrubSeekBytes, func() { l.checkLinked(s.seg, next) })
		}
		s.read(onChunk)
	}
	pause(read+scrubSeekBytes, func() { sequence(len(all), scrub, func(error) { done() }) })
}

// checkLinked marks a segment as corrupt if its file was removed. The open descriptor hides that.
func (l *Log) checkLinked(g *segment, done func(error)) {
	j := newJob(l, g, steadyLog)
	findFile(l.env.Disk, l.pathOf(g.base, logSuffix), func(found bool, err error) {
		if !found && j.check(err) == nil && l.segments.floor(g.base) == g {
			l.corruption.set(g, []corruptRange{
				{from: g.base, to: l.endOf(g), end: g.size, why: disk.ErrNotExist},
			})
		}
		done(nil)
	})
}

// Roll begins a new segment unless the active one is empty, and returns its base offset.
func (l *Log) Roll() int64 {
	if l.down() == nil && l.active.size > 0 {
		l.roller.roll()
	}
	return l.active.base
}

// ReadUncached is ReadFile past the page cache.
func ReadUncached(d disk.Disk, name string, done func([]byte, error)) {
	ReadFile(uncachedDisk{d}, name, done)
}

type uncachedDisk struct{ disk.Disk }

func (d uncachedDisk) Open(name string, done func(disk.File, int64, error)) {
	d.Disk.Open(name, func(f disk.File, size int64, err error) { done(uncachedFile{f}, size, err) })
}
