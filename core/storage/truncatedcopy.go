package storage

import (
	"errors"
	"fmt"
	"path"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// A replica copies records before it truncates them if they may be the last copy of committed
// records. The copies are segment files in a subdirectory of the log, which kafka-dump-log reads and
// no broker does. They expire: see copyretention.go.
const (
	truncatedDir  = "truncated"
	unfinished    = "unfinished" + logSuffix // the copy that is being written
	copyChunkSize = 1 << 20
)

// TailCopy is the result of CopyTail.
type TailCopy struct {
	Path    string // of the file; empty if nothing was copied
	Records int64  // in the file
	// Committed counts the records below the high watermark, also those that were left out.
	Committed int64
	LeftOut   int64 // records for which the limit or the disk left no room
}

// CopyTail makes a durable copy of the batches from offset on, as far as all copies of this log
// together stay within maxBytes (negative: no limit). It waits for space on a full disk.
// The metadata log leaves the copy out instead, because only new metadata may free space.
//
// The log must not be truncated meanwhile, and only one copy may be under way. If the log changes
// anyway, done gets ErrTruncated. done runs in a later turn.
func (l *Log) CopyTail(offset, maxBytes int64, done func(TailCopy, error)) {
	invariant.Check(offset < l.written, "%s: copy from %d, log ends at %d", l.partition, offset, l.written)
	c := &tailCopier{job: newJob(l, nil, stablePaths), next: offset, end: l.written, room: maxBytes}
	c.limited, c.highWatermark = maxBytes >= 0, l.highWatermark
	// The name identifies the content, so a copy that is repeated after a crash takes no more space.
	c.name = fmt.Sprintf("%020d.to-%d.epoch-%d%s", offset, c.end, l.EpochAt(c.end-1), logSuffix)
	isOptional := l.partition == event.MetadataPartition && l.patient != nil
	if c.disk = l.env.Disk; isOptional {
		view := l.patient.view(forOwnRecords, nil)
		view.retriesOnce = true
		c.disk = &checkedDisk{Disk: view, dir: l.home, relinker: &l.relinker}
	}
	end := func(err error) {
		wasStale := c.isStale()
		if c.fail("copy the tail", err); err != nil && wasStale {
			err = ErrTruncated
		}
		if c.file != nil {
			l.copies.note(truncatedDir)
		}
		done(c.result, err)
	}
	steps(func(err error) {
		if c.file != nil {
			c.file.Close()
		}
		if isOptional && errors.Is(err, disk.ErrNoSpace) && !l.patient.gaveUp {
			c.result = TailCopy{LeftOut: c.end - offset}
			removeFile(c.disk, c.path(unfinished), end)
			return
		}
		end(err)
	}, c.measure, c.read, c.finish)
}

// tailCopier is one CopyTail under way.
type tailCopier struct {
	job
	disk          disk.Disk
	next, end     int64 // offsets still to read
	retried       int64 // one more than the offset of the last read that failed
	highWatermark int64
	limited       bool
	room          int64 // bytes that the limit leaves
	name          string
	file          disk.File // nil until there is something to write
	size          int64
	result        TailCopy
}

func (c *tailCopier) path(name string) string { return path.Join(c.log.dir, truncatedDir, name) }

// measure subtracts the earlier copies from the room.
func (c *tailCopier) measure(done func(error)) {
	d := c.disk
	d.List(c.path(""), func(names []string, err error) {
		if err != nil && !errors.Is(err, disk.ErrNotExist) {
			done(err)
			return
		}
		sequence(len(names), func(i int, next func(error)) {
			switch name := names[i]; {
			case name == unfinished:
				removeFile(d, c.path(name), next)
			case name == c.name || path.Ext(name) != logSuffix:
				next(nil)
			default:
				c.subtract(name, next)
			}
		}, done)
	})
}

func (c *tailCopier) subtract(name string, done func(error)) {
	c.disk.Open(c.path(name), func(f disk.File, size int64, err error) {
		if err == nil {
			c.room -= size
			f.Close()
		}
		done(err)
	})
}

func (l *Log) copyBytes() int { return l.env.Buggify.Threshold("storage/copy-chunk", copyChunkSize) }

// read copies the rest of the tail, a chunk at a time.
func (c *tailCopier) read(done func(error)) {
	if c.isStale() {
		done(errAbandoned)
		return
	}
	if c.next = max(c.next, c.log.localStart); c.next >= c.end {
		done(nil)
		return
	}
	onRead := func(s Slice, err error) {
		if errors.Is(err, ErrCorrupt) {
			c.log.inspector.whenIdle(func() { c.skipCorrupt(); c.read(done) })
			return
		}
		if err != nil && c.next < c.log.localStart { // retention has overtaken the read
			c.read(done)
			return
		}
		if err != nil {
			done(err)
			return
		}
		s.Gather(func(batches []byte, err error) {
			s.Release()
			if err != nil {
				done(err)
				return
			}
			c.take(batches, done)
		})
	}
	r := ReadRequest{Offset: c.next, UpTo: c.end, MaxBytes: c.log.copyBytes(), MinOneBatch: true, Exact: true}
	r.Verify = true
	if s, err := c.log.Read(r, onRead); err != ErrPending {
		onRead(s, err)
	}
}

// skipCorrupt continues after a read that has failed. It leaves out the corrupt range there. If the
// inspection has found none, it tries once more and then leaves out the rest.
func (c *tailCopier) skipCorrupt() {
	for _, r := range c.log.CorruptRanges() {
		if r.From <= c.next && c.next < r.To {
			c.next = r.To
			return
		}
	}
	if c.retried == c.next+1 {
		c.result.LeftOut += c.end - c.next
		c.next = c.end
	}
	c.retried = c.next + 1
}

// take counts the records of a chunk, and writes the batches that fit.
func (c *tailCopier) take(batches []byte, done func(error)) {
	fits, from := 0, c.next
	for rest := batches; len(rest) > 0; {
		b, after, err := record.Parse(rest)
		if err != nil {
			break
		}
		rest, c.next = after, b.NextOffset()
		if b.BaseOffset() < c.highWatermark {
			c.result.Committed += b.Records()
		}
		if c.result.LeftOut > 0 || c.limited && int64(fits+len(b)) > c.room {
			c.result.LeftOut += max(b.Records(), 1)
			continue
		}
		fits += len(b)
		c.result.Records += b.Records()
	}
	if c.next == from {
		c.next = c.log.ValidUpTo(from, c.end) // compaction has left no batch up to there
	}
	c.room -= int64(fits)
	steps(done, func(next func(error)) { c.write(batches[:fits], next) }, c.readLater)
}

// readLater gives other work its turn between two chunks.
func (c *tailCopier) readLater(done func(error)) {
	c.log.env.Loop.AfterFunc(0, func() { c.read(done) })
}

func (c *tailCopier) write(batches []byte, done func(error)) {
	if len(batches) == 0 {
		done(nil)
		return
	}
	at := c.size
	c.size += int64(len(batches))
	steps(done, c.open, func(next func(error)) { c.file.WriteAt([][]byte{batches}, at, next) })
}

func (c *tailCopier) open(done func(error)) {
	if c.file != nil {
		done(nil)
		return
	}
	if c.isStale() {
		done(errAbandoned) // Mkdir would create the directory of a deleted log again
		return
	}
	d := c.disk
	steps(done,
		func(next func(error)) { d.Mkdir(c.path(""), next) },
		func(next func(error)) { d.SyncDir(c.log.dir, next) },
		func(next func(error)) {
			d.Open(c.path(unfinished), func(f disk.File, _ int64, err error) {
				c.file = f
				next(err)
			})
		})
}

// finish gives the complete copy its name, durably.
func (c *tailCopier) finish(done func(error)) {
	if c.file == nil {
		done(nil)
		return
	}
	if c.result.Path = c.path(c.name); c.log.home != nil {
		c.result.Path = path.Join(c.log.home.Path, c.result.Path)
	}
	d := c.disk
	steps(done,
		c.file.Sync,
		func(next func(error)) { d.Rename(c.path(unfinished), c.path(c.name), next) },
		func(next func(error)) { d.SyncDir(c.path(""), next) })
}
