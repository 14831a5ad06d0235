package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

// relinkDelay is the pause between two attempts to restore a segment that a write has missed.
const relinkDelay = 100 * time.Millisecond

// relinker restores the segments whose files were removed under the running broker. Their open
// descriptors still read all batches, so it writes them again from there. Work that needs a
// removed file before that ends the log alone: see Manager.giveUp.
type relinker struct {
	log     *Log
	noticed []*segment // the disk has reported that they have no name
	isArmed bool       // the next attempt has its timer
}

// onUnlinked takes a file whose change has succeeded without a name, and reports whether the log
// can continue. The relinker restores a segment, and the next start an index or a snapshot.
func (r *relinker) onUnlinked(f disk.File) bool {
	l := r.log
	for _, suffix := range []string{indexSuffix, timeIndexSuffix, txnIndexSuffix, snapshotSuffix} {
		if strings.HasSuffix(f.Name(), suffix) {
			return true
		}
	}
	all := slices.Concat(l.segments.all(), l.retention.leaving, l.segments.dropped)
	at := slices.IndexFunc(all, func(g *segment) bool { return g.file == f })
	if at < 0 {
		return false
	}
	if !slices.Contains(r.noticed, all[at]) {
		r.noticed = append(r.noticed, all[at])
	}
	r.insist(0)
	return true
}

// insist tries after a delay, and again until the noticed segments have left the log.
func (r *relinker) insist(delay time.Duration) {
	if r.isArmed {
		return
	}
	r.isArmed = true
	r.log.env.Loop.AfterFunc(delay, func() {
		r.isArmed = false
		r.noticed = slices.DeleteFunc(r.noticed, func(g *segment) bool { return g.removed })
		if len(r.noticed) > 0 && r.log.down() == nil {
			r.restore()
			r.insist(relinkDelay)
		}
	})
}

// restore looks for segments without a file, and writes one after the other again.
func (r *relinker) restore() {
	l := r.log
	j, layout := newJob(l, nil, steadyLog), l.layout
	isQuiet := func() bool { return !j.isStale() && !l.IsRewriting() && l.layout == layout }
	named := slices.DeleteFunc(l.segments.all(), func(g *segment) bool {
		return !g.named && !slices.Contains(r.noticed, g) || g.size == 0 || len(g.corrupt) > 0
	})
	if !isQuiet() || len(named) == 0 {
		return
	}
	l.env.Disk.List(l.dir, func(names []string, err error) {
		hasNoDir := errors.Is(err, disk.ErrNotExist)
		at := slices.IndexFunc(named, func(g *segment) bool {
			_, found := slices.BinarySearch(names, fileName(g.base, logSuffix))
			return !g.removed && (!found || slices.Contains(r.noticed, g))
		})
		switch {
		case !isQuiet() || l.isFull():
		case hasNoDir && l.home != nil: // the metadata log's directory had the node's votes too
			r.restoreDir(l.dir)
		case hasNoDir:
			l.fail("restore", err)
		case at >= 0 && err == nil && len(l.manifest.stored.segments) > 0 &&
			!fileNames(names).has(ManifestFile):
			r.restoreDir(l.path(ManifestFile))
		case err == nil && at >= 0:
			l.reportFile(l.pathOf(named[at].base, logSuffix), errMissing)
			newRepair(l, named[at], nil).run(r.proceed)
		}
	})
}

func (r *relinker) proceed(err error) {
	if err == nil {
		r.restore()
	}
}

// restoreDir writes the files that no repair of a segment does. No roll begins meanwhile: after a
// crash the log would seem to start with the new segment.
func (r *relinker) restoreDir(missing string) {
	l := r.log
	l.reportFile(missing, errMissing)
	w := beginRewrite(l)
	l.pipeline.queueAlone("restore", r.writeDir, func(err error) {
		w.end("restore", err)
		r.proceed(err)
	})
}

// isRemoval reports whether an error means that another process has removed a file of a log, or
// its directory. A log directory that was removed as a whole gives another error.
func isRemoval(err error) bool {
	_, isDisk := errors.AsType[*DiskError](err)
	return isDisk && (errors.Is(err, disk.ErrNotExist) || errors.Is(err, disk.ErrRemoved))
}

// OnGivenUp calls f when a log has stopped because its files were removed. Its log directory stays
// online, and the partition gets no log there until the next start.
func (m *Manager) OnGivenUp(f func(*Log)) {
	for _, d := range m.dirs {
		d.giveUp = func(l *Log) bool {
			if m.Get(l.partition) != l || l.moving {
				return false
			}
			m.giveUp(l)
			f(l)
			return true
		}
	}
}

// giveUp forgets a log that has stopped, and rescues its segments. The next start recovers it from
// its checkpoints.
func (m *Manager) giveUp(l *Log) {
	l.reportFile(l.dir, fmt.Errorf("the replica is offline until the next start: %w", l.failure))
	m.keepInCheckpoints(l.home, l.partition, l.saved())
	m.logs.Delete(l)
	l.home.unclosed++
	l.home.givenUp = append(l.home.givenUp, l.partition)
	l.recent.releaseAll()
	x := deletion{partition: l.partition}
	m.deleting[x] = nil
	l.relinker.rescue(func(err error) {
		if err != nil {
			l.reportFile(l.dir, fmt.Errorf("some of its records are not restored: %w", err))
		}
		m.endDelete(x, func() {})
	})
}

// awaitRescues calls done when no log that was given up is being rescued.
func (m *Manager) awaitRescues(done func()) {
	var all []event.Partition
	for _, d := range m.dirs {
		all = append(all, d.givenUp...)
	}
	sequence(len(all), func(i int, next func(error)) {
		m.afterDelete(deletion{partition: all[i]}, func() { next(nil) })
	}, func(error) { done() })
}
