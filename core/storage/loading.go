package storage

import (
	"errors"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/async"
	"github.com/lockstep/lockstep/core/internal/statelimit"
)

// ErrTwice is never returned: OpenManager keeps the newer of two logs of a partition.
var ErrTwice = errors.New("storage: in two log directories")

// OpenManager opens every log in the roots of the directories, one directory after the other. Where the last shutdown was clean its mark is
// removed first. A directory with a log that cannot be opened is offline; if it is the only one, or has the metadata log, that is the error.
func OpenManager(e *env.Env, dirs []*LogDir, cfg func(event.Partition) LogConfig, done func(*Manager, error)) {
	m := &Manager{
		env: e, dirs: dirs, config: cfg, brokerEpoch: -1,
		held:     heldMemory{maxPinned: e.Memory.RecentBatches, buggify: e.Buggify, loop: e.Loop},
		creating: map[event.Partition]*LogDir{},
		strays:   newStrays(),
		deleting: map[deletion][]func(){},
		logs:     newLogTree(),
		futures:  newLogTree(),

		makingFuture: map[event.Partition]bool{},
		interrupted:  map[event.Partition]*LogDir{},

		checkpointing: true, // Checkpoint waits until all logs are known
	}
	m.held.indexes.limit, m.held.segments.limit = e.Memory.Indexes, e.Memory.Segments
	e.State.Main(statelimit.Producers).Watch(m.weighProducers)
	e.State.Main(statelimit.Transactions).Watch(m.weighAborts)
	sequence(len(dirs), func(i int, next func(error)) {
		d := dirs[i]
		d.save = func(done func(error)) { m.Checkpoint(func(error) { done(d.unsaved) }) }
		if d.IsOnline() {
			m.load(d, func(err error) { next(m.onLoaded(d, err)) })
			return
		}
		next(nil)
	}, func(err error) {
		if err != nil {
			done(nil, err)
			return
		}
		steps(func(err error) { m.opened(err, done) }, m.settleFutures, m.removeEmptied)
	})
}

func (m *Manager) load(d *LogDir, done func(error)) {
	d.Disk().List(".", func(names []string, err error) {
		if err != nil {
			done(err)
			return
		}
		steps(done,
			func(next func(error)) { d.readMarks(names, next) },
			func(next func(error)) { m.removeDeleted(d, names, next) },
			func(next func(error)) { d.replayJournal(names, next) },
			func(next func(error)) { d.Disk().SyncDir(".", next) },
			func(next func(error)) { m.openAll(d, names, next) })
	})
}

// openedAtOnce is how many logs of a directory are opened at the same time: their syncs share what the disk does for one.
const openedAtOnce = 32

// removeDeleted removes the directories of deleted logs that a crash has left. What was listed is not relied on before the root is synced: a process
// that is killed leaves renames and removals that a loss of power takes back.
//
// Counter-example: a replica moves from A to B. In A its log has become t-0.x-delete, and the process is killed before that is durable. The next
// one removes t-0.x-delete and gives the copy in B the name t-0. The power goes, and A has a t-0, too.
func (m *Manager) removeDeleted(d *LogDir, names []string, next func(error)) {
	sequence(len(names), func(i int, next func(error)) {
		dir, isDir := strings.CutSuffix(names[i], "/")
		if _, isLog := parseUniqueName(dir, deleteSuffix); isDir && isLog && !isGuarding(dir, names) {
			m.clearDeleted(d, dir, next)
			return
		}
		next(nil)
	}, next)
}

// onLoaded has the broker go on without a directory that failed, if it can.
func (m *Manager) onLoaded(d *LogDir, err error) error {
	if p, ok := d.env.Disk.(*PatientDisk); ok {
		p.started = true
	}
	if err == nil {
		return nil
	}
	if !m.CanLose(d) {
		return err
	}
	m.Fail(d, err)
	return nil
}

// failBrokenDirs handles the directories whose logs have failed in the background while others were
// opened. Nothing listens to OnDirFailure at that time.
func (m *Manager) failBrokenDirs() error {
	for _, d := range m.dirs {
		if !d.IsOnline() {
			continue
		}
		if err := m.onLoaded(d, d.reported); err != nil {
			return err
		}
	}
	return nil
}

func (m *Manager) opened(err error, done func(*Manager, error)) {
	if err == nil {
		err = m.failBrokenDirs()
	}
	for _, d := range m.dirs {
		d.cleaned, d.closedSums, d.isInherited = nil, nil, false // the outdated manifests are gone
		m.distrustCleanShutdown(d)
	}
	if err != nil {
		done(nil, err)
		return
	}
	m.tellStrays()
	m.checkpointed(nil, func(error) {
		m.settleTwins(func(err error) {
			if err != nil {
				done(nil, err)
				return
			}
			done(m, nil)
		})
	})
}

// openAll opens the logs of a directory, several at a time.
func (m *Manager) openAll(d *LogDir, names []string, done func(error)) {
	var found []event.Partition
	sequence(len(names), func(i int, next func(error)) {
		dir, isDir := strings.CutSuffix(names[i], "/")
		p, ok := parseLogDir(dir)
		switch {
		case !isDir:
		case strings.HasSuffix(dir, futureSuffix):
			if p, ok := parseFutureName(dir); ok {
				m.foundFutures = append(m.foundFutures, foundFuture{d, dir, p})
			}
		case strings.HasSuffix(dir, straySuffix):
			m.findStray(d, dir, next)
			return
		case ok && p != event.MetadataPartition:
			d.keepIfBegun(dir, func() { found = append(found, p) }, next)
			return
		}
		next(nil)
	}, func(err error) {
		if err != nil {
			done(err)
			return
		}
		progress := newProgress(d, len(found))
		atOnce := m.env.Buggify.Threshold("storage/opened-at-once", openedAtOnce)
		async.Several(len(found), atOnce, func(i int, next func(error)) {
			m.reopen(d, found[i], func(l *Log, err error) {
				if err == nil {
					progress.add()
					m.adopt(l)
				}
				next(err)
			})
		}, done)
	})
}

// parseLogDir is the partition whose log a directory named "topic-partition" holds.
func parseLogDir(dir string) (event.Partition, bool) {
	at := strings.LastIndexByte(dir, '-')
	if at <= 0 || dir == JournalDir {
		return event.Partition{}, false
	}
	index, err := strconv.ParseInt(dir[at+1:], 10, 32)
	if err != nil || index < 0 || strconv.FormatInt(index, 10) != dir[at+1:] {
		return event.Partition{}, false
	}
	return event.Partition{Topic: dir[:at], Index: int32(index)}, true
}

// reopen opens the log that a directory has of a partition.
func (m *Manager) reopen(d *LogDir, p event.Partition, done func(*Log, error)) {
	m.openAs(d, p.String(), OpenOptions{Partition: p, Config: m.config(p), Clean: d.clean}, d.savedOf(p), false, done)
}

// openAs opens or makes a log, which may be a future one, by the name of its directory.
func (m *Manager) openAs(d *LogDir, name string, o OpenOptions, known saved, isFuture bool, done func(*Log, error)) {
	o.Dir, o.KeepProducers, o.held, o.home = name, true, &m.held, d
	o.RecoveryPoint, o.LogStartOffset, o.HighWatermark, o.CleanedUpTo = known.recoveryPoint, known.logStart, known.highWatermark, known.cleaned
	o.generation = d.generations[o.Partition]
	o.MayBeTiered = d.MayBeTiered && !config.IsInternal(o.Partition.Topic)
	e := d.env
	if isFuture {
		quiet := *d.env
		quiet.Event = event.Discard
		e = &quiet
	}
	Open(e, o, func(l *Log, err error) {
		if err != nil {
			done(nil, err)
			return
		}
		l.SetHighWatermark(min(o.HighWatermark, l.LogEndOffset()))
		l.saveLowered()
		l.OnFailure(func(err error) {
			if m.onFailure != nil {
				m.onFailure(l, err)
			}
		})
		done(l, nil)
	})
}
