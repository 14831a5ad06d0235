package storage

import (
	"path"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
)

// futureSwap puts a future log in the place of its partition's log. It works in two log
// directories, and each of the two logs does its own part as a task of its own pipeline.
type futureSwap struct {
	manager     *Manager
	old, future *Log
	aside       string // the name that the old log's directory gets
	end         int64  // of both logs
	snapshot    []byte // of the producers at that offset
}

// Swap has a partition's future log, which has all that the log has, take its place. Later appends
// are written when the directories have been renamed. done gets an error if a log directory fails
// before that: then the partition is in neither, until the next start.
func (m *Manager) Swap(p event.Partition, done func(error)) *Log {
	old, l := m.Get(p), m.Future(p)
	invariant.Check(CanSwap(old, l),
		"%s: swap of a log that ends at %d, %d, with one that ends at %d, %d",
		p, old.written, old.next, l.written, l.next)
	done = m.releaseFuture(l, done)
	m.logs.ReplaceOrInsert(l)
	m.keepInCheckpoints(old.home, p, old.saved())
	old.home.unclosed++
	s := &futureSwap{manager: m, old: old, future: l}
	s.takeOver()
	l.pipeline.queueAlone("swap", func(next func(error)) {
		steps(next, s.settle, s.moveOldAside, l.retention.freeing.pause, s.takeName)
	}, func(err error) {
		s.conclude(err)
		done(err)
	})
	return l
}

// takeOver gives the future log the state that the batches alone do not tell, and ends the old log.
func (s *futureSwap) takeOver() {
	old, l := s.old, s.future
	l.epochs.entries = slices.Clone(old.epochs.entries)
	l.producers = old.producers
	l.incomplete.is, l.incomplete.from = old.incomplete.is, old.incomplete.from
	l.rebuilder.replayAfterRepair()
	l.SetHighWatermark(old.highWatermark)
	l.AdvanceLogStart(old.logStart)
	l.takeTiering(old)
	l.config, l.cleaned, l.moving = old.config, old.CleanedUpTo(), true
	l.removals.offset = old.removals.offset
	l.env.Event = l.home.env.Event // the Env is the future log's own
	old.closed = true
	old.generation++
	old.syncer.stopTimers()
	s.aside = asideName(l.dir)
	s.end, s.snapshot = l.next, l.snapshots.take()
}

// settle makes all of the future log durable, with the producer states at its end.
func (s *futureSwap) settle(done func(error)) {
	l := s.future
	steps(done,
		l.checkpoint.write,
		func(next func(error)) { l.snapshots.write(s.end, s.snapshot, next) },
		l.syncer.syncWritten,
		func(next func(error)) {
			if !l.config.Tiered {
				next(nil)
				return
			}
			l.saveStart(next) // also on a full disk, unlike saveTieredStart
		},
		func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) },
		l.manifest.save,
		func(next func(error)) { l.env.Disk.SyncDir(".", next) })
}

// moveOldAside closes the old log, and takes the partition's name from its directory.
func (s *futureSwap) moveOldAside(done func(error)) {
	l := s.old
	end := func(err error) {
		if err != nil {
			s.future.swapFailed, s.future.onFailure = true, nil // its own directory has not failed
			if !s.future.deleted {                              // else its deletion is queued, and goes on
				s.future.stop("swap", ErrOffline)
			}
		}
		done(offlineIf(err))
	}
	if l.failure != nil {
		end(l.failure)
		return
	}
	l.pipeline.queueAlone("move aside", func(next func(error)) {
		steps(next,
			l.rewriter.stop,
			l.retention.freeing.await,
			func(next func(error)) { l.closeFiles(); l.env.Disk.Rename(l.dir, s.aside, next) },
			func(next func(error)) {
				l.dir = s.aside
				l.env.Disk.SyncDir(path.Dir(s.aside), next)
			})
	}, end)
}

func (s *futureSwap) takeName(done func(error)) {
	l := s.future
	steps(done,
		func(next func(error)) { l.env.Disk.Rename(l.dir, l.partition.String(), next) },
		func(next func(error)) {
			l.dir = l.partition.String()
			l.env.Disk.SyncDir(".", next)
		})
}

// conclude resumes the work that needs the new log's paths, and disposes of the old log.
func (s *futureSwap) conclude(err error) {
	m, old, l, p := s.manager, s.old, s.future, s.future.partition
	waiting := l.afterMove
	l.moving, l.retention.freeing.isPaused, l.afterMove = false, false, nil
	for _, f := range waiting {
		f()
	}
	switch {
	case err == nil:
		old.env.Disk.Remove(s.aside, old.home.onError)
	case l.deleted:
		old.closed = false
		old.Delete(func(error) {})
	}
	if isFoundAtRestart := old.dir == p.String() && !l.deleted; !isFoundAtRestart {
		m.dropFromCheckpoints(old.home, p)
		old.home.unclosed--
	}
	if l.swapFailed {
		m.logs.Delete(l)
		m.keepInCheckpoints(l.home, p, l.saved()) // the old log may have lost its name
		old.home.lost[p] = old.topicID
	}
}
