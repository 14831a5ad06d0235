package storage

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// CleanerConfig is what a broker may configure about compaction. Names and meaning are Kafka's, of one log.cleaner.thread.
type CleanerConfig struct {
	DedupeBufferBytes int64 // log.cleaner.dedupe.buffer.size
	LoadPercent       int   // log.cleaner.io.buffer.load.factor
	IOBufferBytes     int   // log.cleaner.io.buffer.size
	Backoff           time.Duration
}

// DefaultCleanerConfig is Kafka's.
func DefaultCleanerConfig() CleanerConfig {
	return CleanerConfig{DedupeBufferBytes: 128 << 20, LoadPercent: 90, IOBufferBytes: 512 << 10, Backoff: 15 * time.Second}
}

// Cleaner compacts the logs of a Manager, one at a time, the dirtiest first.
type Cleaner struct {
	// Settings confirms the logs' configurations before each compaction, if it is set. It calls done
	// with false if they may be stale, and the cleaner then waits for its backoff.
	Settings interface{ Confirm(done func(bool)) }
	// Limit has the offset below which a log may be compacted, if it is set. A standby needs it:
	// a record after its last cut must not supersede one before.
	Limit interface{ CleanableEnd(*Log) int64 }

	manager *Manager
	cfg     CleanerConfig
	timer   scheduler.Timer
	stopped bool

	isRunning bool // it waits for the disk, and not for its timer
}

// NewCleaner begins to compact. Without a backoff it does nothing.
func NewCleaner(m *Manager, cfg CleanerConfig) *Cleaner {
	c := &Cleaner{manager: m, cfg: cfg}
	c.declareTask()
	if cfg.Backoff > 0 {
		c.timer = m.env.Loop.AfterFunc(cfg.Backoff, c.next)
	}
	return c
}

// SetConfig is what further compactions obey. If it is new a wait that is under way begins again. Whether there is a backoff, and with it
// a Cleaner at all, does not change.
func (c *Cleaner) SetConfig(cfg CleanerConfig) {
	if cfg == c.cfg || c.timer == nil || c.stopped {
		return
	}
	c.cfg = cfg
	if c.timer.Stop() {
		c.timer.Reset(cfg.Backoff)
	}
}

// Stop begins no further compaction. One that is under way ends with its log.
func (c *Cleaner) Stop() {
	c.stopped = true
	if c.timer != nil {
		c.timer.Stop()
	}
}

// next compacts the dirtiest log, or waits if none is dirty enough.
func (c *Cleaner) next() {
	if c.stopped {
		return
	}
	c.isRunning = true
	c.prepare(func(isConfirmed bool) {
		c.isRunning = false
		var dirty dirtyRange
		if isConfirmed && !c.stopped {
			dirty = c.dirtiest() // the logs may have changed during the barrier
		}
		l := dirty.log
		if l == nil || !l.env.MayExpire() {
			c.timer.Reset(c.cfg.Backoff)
			return
		}
		before, cfg := l.cleaned, c.cfg
		c.isRunning = true
		dirty.clean(&cfg, func() {
			c.isRunning = l.cleaned != before
			if l.cleaned == before { // given up: not at once again
				c.timer.Reset(c.cfg.Backoff)
				return
			}
			c.manager.Checkpoint(func(error) { c.next() })
		})
	})
}

// prepare learns what the choice of a log depends on. It confirms nothing while no log is due.
func (c *Cleaner) prepare(done func(isConfirmed bool)) {
	c.learnAges(func() {
		switch {
		case c.Settings == nil:
			done(true)
		case c.stopped || c.dirtiest().log == nil:
			done(false)
		default:
			c.Settings.Confirm(done)
		}
	})
}

// learnAges reads when the dirty segments began, of logs for which that counts.
func (c *Cleaner) learnAges(done func()) {
	var all []*Log
	c.manager.Each(func(l *Log) {
		if isCleanable(l) && l.config.MaxCompactionLagMs < Never {
			all = append(all, l)
		}
	})
	sequence(len(all), func(i int, next func(error)) { dirtyRangeOf(all[i]).learnAges(next) },
		func(error) { done() })
}

// dirtiest returns the range with the highest ratio among those that are due. Its log is nil if
// there is none.
func (c *Cleaner) dirtiest() (most dirtyRange) {
	c.manager.Each(func(l *Log) {
		if !isCleanable(l) {
			return
		}
		if d := c.dirtyRangeOf(l); d.isDue() && d.ratio > most.ratio {
			most = d
		}
	})
	return most
}

// isCleanable reports whether a log may be compacted now. One in a full directory may not: its
// compaction would be abandoned each time, and as the dirtiest log it would block all others.
func isCleanable(l *Log) bool {
	w := &l.rewriter
	return l.config.Compact && l.down() == nil && !l.isFull() && !l.moving &&
		!l.rebuilder.isRunning &&
		w.running == nil && !w.isPaused && !w.isUncleanable &&
		len(l.corruption.current()) == 0 && !l.incomplete.is && !l.IsStartInDoubt()
}

func (c *Cleaner) dirtyRangeOf(l *Log) dirtyRange {
	if c.Limit == nil {
		return dirtyRangeOf(l)
	}
	return dirtyRangeBelow(l, c.Limit.CleanableEnd(l))
}
