package storage

import (
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

// A log keeps the records that it truncates, sets aside or replaces in subdirectories. With
// LogConfig.HasOwnDefaults these copies expire by retention.ms too.
//
// A copy's age counts from the first retention check that finds it, or from its largest timestamp
// if that is later: its corrupt bytes have no timestamps, and no file has the times of its writes.
// An empty file next to the copy has that time in its name. If that mark is lost, the copy stays
// longer, so the mark needs no fsync.

// copyMark stands between a copy's name and a time in Unix ms.
const copyMark = ".since-"

// copyRetention deletes a log's expired copies.
type copyRetention struct {
	log    *Log
	unread []string // the subdirectories that may have changed since they were listed
	all    []datedCopy
	isBusy bool
}

type datedCopy struct {
	name    string // relative to the log's directory
	sinceMs int64
}

// note takes an entry of the log's directory that may have new copies.
func (c *copyRetention) note(name string) {
	dir := strings.TrimSuffix(name, "/")
	hasCopies := dir == truncatedDir || dir == corruptDir || strings.HasPrefix(dir, damagedPrefix)
	if hasCopies && !slices.Contains(c.unread, dir) {
		c.unread = append(c.unread, dir)
	}
}

func (c *copyRetention) applies() bool {
	return c.log.config.HasOwnDefaults && c.log.config.RetentionMs >= 0
}

// run does some work on the copies, unless other work is under way. Only a failure of the device
// concerns the log: an operator may remove or protect the copies at any time.
func (c *copyRetention) run(work func(j *job, done func(error)), abandoned func()) {
	j := newJob(c.log, nil, stablePaths)
	if c.isBusy || j.isStale() {
		return
	}
	c.isBusy = true
	work(&j, func(err error) {
		if c.isBusy = false; isDeviceFailure(err) {
			j.fail("expire copies", err)
		} else if j.isStale() {
			abandoned()
		}
	})
}

// ExpiredCopies returns a function that deletes the copies which retention.ms does not keep now,
// or nil if there are none. The function does so in the background.
func ExpiredCopies(l *Log) (remove func()) {
	c := &l.copies
	due := c.expired(c.all)
	if len(due) == 0 {
		return nil
	}
	return func() {
		c.run(func(j *job, done func(error)) {
			due = c.expired(due) // the clock may have been corrected
			sequence(len(due), func(i int, next func(error)) { c.remove(due[i], j.step(next)) }, done)
		}, func() {})
	}
}

func (c *copyRetention) expired(all []datedCopy) (due []datedCopy) {
	for _, x := range all {
		if c.applies() && c.log.env.Loop.UnixMilli()-x.sinceMs > c.log.config.RetentionMs {
			due = append(due, x)
		}
	}
	return due
}

// remove leaves the copy's mark to the next listing.
func (c *copyRetention) remove(x datedCopy, done func(error)) {
	l := c.log
	c.all = slices.DeleteFunc(c.all, func(other datedCopy) bool { return other == x })
	l.env.Event.Emit(&event.Event{
		Kind: event.CopyExpired, Partition: l.partition, TopicID: l.topicID, Peer: -1, Epoch: -1,
		Offset: -1, Note: x.name,
	})
	removeFile(l.env.Disk, l.path(x.name), func(err error) {
		if err == nil {
			c.note(path.Dir(x.name))
		}
		done(err)
	})
}

// findNew lists the next subdirectory that has changed. Each retention check calls it.
func (c *copyRetention) findNew() {
	if !c.applies() || len(c.unread) == 0 {
		return
	}
	l, dir := c.log, c.unread[0]
	c.run(func(j *job, done func(error)) {
		c.unread = c.unread[1:]
		c.all = slices.DeleteFunc(c.all, func(x datedCopy) bool { return path.Dir(x.name) == dir })
		l.env.Disk.List(l.path(dir), func(names []string, err error) {
			switch err = j.check(err); {
			case err != nil:
				done(err)
			case len(names) == 0 && strings.HasPrefix(dir, damagedPrefix): // only a start fills it
				removeFile(l.env.Disk, l.path(dir), done)
			default:
				sequence(len(names), func(i int, next func(error)) {
					c.take(j, dir, names[i], names, j.step(next))
				}, done)
			}
		})
	}, func() { c.note(dir) })
}

// take handles one of the names in a subdirectory.
func (c *copyRetention) take(j *job, dir, name string, names fileNames, done func(error)) {
	l := c.log
	of, digits, isMark := strings.Cut(name, copyMark)
	sinceMs, bad := strconv.ParseInt(digits, 10, 64)
	isCopy := (path.Ext(name) == logSuffix || path.Ext(name) == damagedSuffix) && name != unfinished
	isItsMark := func(other string) bool { return strings.HasPrefix(other, name+copyMark) }
	switch {
	case isMark && bad == nil && names.has(of):
		c.all = append(c.all, datedCopy{path.Join(dir, of), sinceMs})
		done(nil)
	case isMark:
		c.note(dir) // it may be empty then, or have a copy without a mark
		removeFile(l.env.Disk, l.path(path.Join(dir, name)), done)
	case isCopy && !slices.ContainsFunc(names, isItsMark):
		c.mark(j, path.Join(dir, name), done)
	default:
		done(nil)
	}
}

// mark creates the mark of a copy.
func (c *copyRetention) mark(j *job, name string, done func(error)) {
	l := c.log
	c.readLargestTimestamp(j, name, func(timestamp int64, err error) {
		if err = j.check(err); err != nil {
			done(err)
			return
		}
		x := datedCopy{name, max(timestamp, l.env.Loop.UnixMilli())}
		mark := l.path(name + copyMark + strconv.FormatInt(x.sinceMs, 10))
		l.env.Disk.Open(mark, func(f disk.File, _ int64, err error) {
			if err == nil {
				f.Close()
				c.all = append(c.all, x)
			}
			done(err)
		})
	})
}

// readLargestTimestamp looks only at the valid batches of a copy.
func (c *copyRetention) readLargestTimestamp(j *job, name string, done func(int64, error)) {
	l := c.log
	l.env.Disk.Open(l.path(name), func(f disk.File, size int64, err error) {
		if err != nil {
			done(0, err)
			return
		}
		digits, _, _ := strings.Cut(path.Base(name), ".")
		base, _ := parseFileName(digits, "")
		g, largest := &segment{base: base, file: f}, int64(-1)
		o := walkOptions(l, g, size, NoEnd)
		o.CompactedBelow, o.identity = math.MaxInt64, identity{}
		j.walk(g, o, func(s *Span) bool {
			if s.Kind == SpanValid {
				largest = max(largest, s.Header.MaxTimestamp)
			}
			return true
		}, func(err error) { f.Close(); done(largest, err) })
	})
}
