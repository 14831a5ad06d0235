package storage

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/internal/journal"
)

// With flush.messages=1, small appends become durable in their log directory's journal, where all
// logs share one fsync. They then count as synced, because a start replays the journal before it
// opens a log. checkedDisk has the journal release a segment before any other change of its file.

// JournalDir is in a log directory while that has a journal, which a start must replay.
const JournalDir = journal.Dir

const (
	// mostJournaled is the most bytes of a log that wait for the journal. Beyond that its own fsync
	// costs less than writing them twice.
	mostJournaled = 64 << 10
	// journalPart limits the journal to a part of its disk.
	journalPart = 16
)

// journalOf returns the journal of a directory that may have one.
func (d *LogDir) journalOf() *journal.Journal {
	if d.journal != nil {
		return d.journal
	}
	impatient, limit := d.env.Disk, d.JournalBytes
	if p, ok := impatient.(*PatientDisk); ok {
		if impatient = p.Disk; p.reserve.total > 0 {
			limit = min(limit, p.reserve.total/journalPart)
		}
	}
	d.journal = journal.New(journal.Options{
		Loop: d.env.Loop, Disk: &checkedDisk{Disk: impatient, dir: d},
		Rand:     d.env.Rand(env.Secret + "storage/journal/" + d.Path),
		MaxBytes: limit, OnFailure: d.onError, LeastSerial: d.journalSerial,
	})
	return d.journal
}

func (m *Manager) closeJournals(done func(error)) {
	sequence(len(m.dirs), func(i int, next func(error)) {
		if d := m.dirs[i]; d.IsOnline() && d.journal != nil {
			d.journal.Close(next)
			return
		}
		next(nil)
	}, done)
}

// journaledFile is a segment's file as the journal has it.
type journaledFile struct {
	*checkedFile
	seg       *segment
	dir, name string // today's; the file's Name stays the same after a rename
}

func (l *Log) journaledFile(g *segment) *journaledFile {
	f := g.file.(*checkedFile)
	if f.journaled == nil || f.journaled.dir != l.dir || f.journaled.seg != g {
		f.journaled = &journaledFile{f, g, l.dir, l.pathOf(g.base, logSuffix)}
	}
	return f.journaled
}

// Sync skips a segment that its log has fsynced. The removal of the file is the log's concern, and
// must not fail the journal. No fsync counts after the directory has failed.
//
// Counter-example: 1. The log's fsync fails, and the kernel marks the pages as clean. 2. A
// checkpoint fsyncs the file again, which succeeds. 3. The journal discards the only durable copy.
func (f *journaledFile) Sync(done func(error)) {
	if f.seg.writes == f.seg.syncedWrites {
		done(nil)
		return
	}
	f.checkedFile.Sync(func(err error) {
		if isRemoval(err) {
			f.disk.relinker.log.fail("sync", err)
			err = nil
		}
		done(cmp.Or(err, f.disk.dir.reported, f.disk.dir.failure))
	})
}

// journal gives finished writes to the journal, unless they need the log's own fsync. All before
// them must be synced or in the journal. So a log returns to the journal only when none of its own
// fsyncs is running.
func (c *groupCommit) journal(writes []write, size int64) {
	l, g, covered := c.log, writes[0].seg, c.log.synced
	if l.config.FlushMessages != 1 || l.home == nil || l.home.JournalBytes == 0 {
		return
	}
	if n := len(c.journaled); n > 0 {
		covered = c.journaled[n-1].next
	} else if c.running {
		return
	}
	most := int64(l.env.Buggify.Threshold("storage/journaled-bytes", mostJournaled))
	if covered < c.filed || c.journaledBytes+size > most || !g.named || g.removed || l.moving ||
		l.isFull() || !l.home.journalOf().Takes(size) {
		return
	}
	f := l.journaledFile(g)
	for _, w := range writes {
		w.frame.Retain()
		l.home.journal.Append(f.name, l.topicID, f, w.pos, w.bytes, c.onJournal)
	}
	c.running, c.journaled = true, append(c.journaled, writes...)
	c.journaledBytes += size
}

// onJournaled takes the end of the oldest write in the journal.
func (c *groupCommit) onJournaled(err error) {
	w := c.journaled[0]
	c.journaled = slices.Delete(c.journaled, 0, 1)
	c.journaledBytes -= int64(len(w.bytes))
	w.frame.Release()
	c.covers = w.next
	c.onSynced(err)
}

// lowerJournaled has the writes in the journal count only up to an offset.
func (c *groupCommit) lowerJournaled(offset int64) {
	for i := range c.journaled {
		c.journaled[i].next = min(c.journaled[i].next, offset)
	}
}

// release is journal.Release and Forget for a disk that may have no LogDir.
func (d *checkedDisk) release(name string, done func(error), change func()) {
	if d.dir == nil || d.dir.journal == nil {
		change()
		return
	}
	d.dir.journal.Release(name, func(err error) {
		if err != nil {
			done(err)
			return
		}
		d.dir.journal.Forget(name)
		change()
	})
}
