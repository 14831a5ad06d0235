package storage

import (
	"errors"
	"fmt"

	"github.com/lockstep/lockstep/core/invariant"
)

var errNotTiered = errors.New("storage: the log is not tiered")

// RemoteState is the state of a log at the end of a remote segment.
type RemoteState struct {
	LogStart, End    int64 // End is exclusive
	ProducerSnapshot []byte
	EpochCheckpoint  []byte
}

// origin is the state with which an emptied log continues.
type origin struct {
	logStart, end int64
	epochs        []EpochEntry
	producers     []ProducerState
	snapshot      []byte // of the producers; nil: the log writes none
}

// StartAfterRemote empties a tiered log, which continues at s.End with the producers and epochs of
// s. If a file of s does not parse, it returns an error that wraps ErrCorrupt and changes nothing.
// A log that is offline or not tiered returns an error too. Otherwise all offsets move at once, and
// done runs when the files have followed, durably.
func (l *Log) StartAfterRemote(s RemoteState, done func(error)) error {
	if err := l.down(); err != nil {
		return err
	}
	if !l.config.Tiered {
		return errNotTiered
	}
	o, err := s.parse()
	if err == nil {
		l.truncator.restart(o, done)
	}
	return err
}

func (s RemoteState) parse() (o origin, err error) {
	if s.LogStart < 0 || s.LogStart > s.End {
		return o, fmt.Errorf("%w: log start offset %d is outside of 0 to the segment's end %d",
			ErrCorrupt, s.LogStart, s.End)
	}
	var epochs epochCache
	if epochs.entries, err = parseEpochs(s.EpochCheckpoint); err != nil {
		return o, err
	}
	epochs.truncateFromEnd(s.End)
	epochs.truncateFromStart(s.LogStart)
	all, err := parseSnapshot(s.ProducerSnapshot)
	if err != nil {
		return o, err
	}
	return origin{s.LogStart, s.End, epochs.entries, all, marshalSnapshot(all)}, checkBelow(all, s.End)
}

// checkBelow returns an error unless the producer states can be those of a log that ends at end.
func checkBelow(all []ProducerState, end int64) error {
	seen := make(map[int64]bool, len(all))
	for i := range all {
		p, last := &all[i], int64(-1)
		isValid := !seen[p.ProducerID] && p.TxnFirstOffset < end
		for _, b := range p.Batches() {
			isValid, last = isValid && last < b.LastOffset && b.LastOffset < end, b.LastOffset
		}
		if seen[p.ProducerID] = true; !isValid {
			return fmt.Errorf("%w: the snapshot's producer %d does not fit a log that ends at %d",
				ErrCorrupt, p.ProducerID, end)
		}
	}
	return nil
}

// restart empties a log that may be tiered.
//
// A segment says that the log has everything from the checkpoint's log start up to its base. So the
// old segments go first, and the new one comes last, when its epochs, producers and log start are
// durable. A crash in between leaves an empty log at the old or the new log start.
// A higher old log start keeps the old epochs: see saveLoweredStart.
func (t *truncator) restart(o origin, done func(error)) {
	l := t.log
	invariant.Check(l.tier.isPossible && o.logStart <= o.end,
		"%s: restart at %d with log start %d", l.partition, o.end, o.logStart)
	l.tier.before, l.tier.savedStart = l.saved(), -1
	l.tier.restarts++
	c := t.forgetAll(o)
	l.checkOrder()
	l.pipeline.queueAlone("truncate fully", func(next func(error)) {
		steps(func(err error) { t.end(err); next(err) },
			l.manifest.save,
			func(next func(error)) { l.removeSegments(c.removed, next) },
			func(next func(error)) { l.snapshots.remove(func(int64) bool { return true }, next) },
			func(next func(error)) { l.incomplete.removeMarks(l, next) },
			t.lowerStartOfRestart,
			// A later restart has replaced the epochs in memory, but has also removed their segment.
			func(next func(error)) { l.checkpoint.writeFile(l.epochs, next) },
			func(next func(error)) { l.snapshots.write(o.end, o.snapshot, next) },
			func(next func(error)) { l.env.Disk.SyncDir(l.dir, next) },
			func(next func(error)) { l.tier.restarts--; l.saveCheckpoints(next) },
			func(next func(error)) { t.openFresh(c.fresh, next) },
			l.manifest.save)
	}, done)
}

// lowerStartOfRestart is saveLoweredStart for a restart, when no segment is left. A later restart
// may lower the log start again meanwhile.
func (t *truncator) lowerStartOfRestart(done func(error)) {
	l := t.log
	if l.home == nil || l.tier.before.logStart <= l.logStart {
		done(nil)
		return
	}
	l.tier.before.logStart = l.logStart
	steps(done, l.home.save, t.lowerStartOfRestart)
}

// emptyFile removes all batches and indexes of a tiered log's only segment; nil is none. Its file
// stays, because only that name says where the remote part ends.
func (t *truncator) emptyFile(g *segment, done func(error)) {
	l := t.log
	if g == nil || g.file == nil {
		done(nil)
		return
	}
	file := g.file
	file.Retain() // a log that fails meanwhile closes it
	steps(func(err error) { file.Close(); g.close(); done(err) },
		func(next func(error)) { file.Truncate(0, next) },
		file.Sync,
		func(next func(error)) { removeFile(l.env.Disk, l.pathOf(g.base, indexSuffix), next) },
		func(next func(error)) { removeFile(l.env.Disk, l.pathOf(g.base, timeIndexSuffix), next) },
		func(next func(error)) { l.removeAborted(g, next) })
}
