package storage

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

// corruptDir is the subdirectory of a log that keeps the segment files that repairs have replaced.
// The broker never removes them.
const corruptDir = "corrupt"

// ErrNoGoodCopy is the result of a repair for which no other replica had the records.
var ErrNoGoodCopy = errors.New("storage: no replica has a valid copy")

// RepairSource offers other replicas' copies from offset on, one replica after the other, until
// accept returns true. It calls done in a later turn.
type RepairSource func(
	offset int64, readCommitted bool, accept func(RepairCopy) bool, done func(isAccepted bool),
)

// repair writes a segment again, with another replica's batches in place of the corrupt ranges. It
// never truncates.
type repair struct {
	replacement
	source RepairSource
	seg    *segment
	ranges []corruptRange

	isWidened bool // see widen

	omitted []OffsetRange // the parts of the ranges that were below the log start
	txns    writtenTxns
	sum     sumCheck // of the new batches, with the old segment's
}

// Repair repairs each segment that has corrupt ranges, as far as it can. done gets the number of
// repaired ranges and the first error, and may run before Repair returns. The caller repeats it
// while CorruptRanges has any.
func (l *Log) Repair(source RepairSource, done func(repaired int, err error)) {
	all := slices.Clone(l.corruption.current())
	var failed error
	repaired := 0
	sequence(len(all), func(i int, next func(error)) {
		startRepair(l, all[i], source, true, func(err error) {
			if failed = cmp.Or(failed, err); err == nil {
				repaired += len(all[i].corrupt)
			}
			next(nil)
		})
	}, func(error) { done(repaired, failed) })
}

func startRepair(l *Log, g *segment, source RepairSource, mayJoin bool, done func(error)) {
	if g.removed || len(g.corrupt) == 0 || !l.isSteady() || l.isFull() || l.IsRewriting() {
		done(errAbandoned)
		return
	}
	r := newRepair(l, g, source)
	isJoined := mayJoin && r.joinRanges()
	r.run(func(err error) {
		if !errors.Is(err, ErrNoGoodCopy) || !r.isWidened && !isJoined {
			done(err)
			return
		}
		if r.isWidened {
			g.postponements++
		}
		startRepair(l, g, source, r.isWidened && mayJoin, done)
	})
}

// joinRanges makes one range of two that have a single batch between them, because no neighbour
// confirms that batch's offset. It reports whether there were any. If no replica has the batch, the
// next attempt keeps it: they may need it for their own repair.
func (r *repair) joinRanges() bool {
	var joined []corruptRange
	for _, bad := range r.ranges {
		if n := len(joined); n > 0 && bad.followsLone {
			last := &joined[n-1]
			last.to, last.end = bad.to, bad.end
			last.neighbours = slices.Concat(last.neighbours, bad.neighbours)
		} else {
			joined = append(joined, bad)
		}
	}
	isJoined := len(joined) < len(r.ranges)
	r.ranges = joined
	return isJoined
}

// newRepair begins a rewrite. A segment without corrupt ranges needs no source.
func newRepair(l *Log, g *segment, source RepairSource) *repair {
	r := &repair{source: source, seg: g, ranges: slices.Clone(g.corrupt)}
	r.replacement = newReplacement(beginRewrite(l), []*segment{g})
	r.onAdopted, r.saveOld = r.onRepaired, r.keepCorrupt
	r.isOldLost = len(r.ranges) == 0 || g.repairsWhole || g.certain() == 0
	return r
}

func (r *repair) run(done func(error)) {
	steps(func(err error) { r.cleanUp(err, func(err error) { r.conclude(err); done(err) }) },
		r.findCopies, r.closeSegment, r.widen, r.create, r.write, r.compareSum, r.persist,
		r.saveLogStart, r.swap)
}

func (r *repair) conclude(err error) {
	if errors.Is(err, ErrNoGoodCopy) {
		r.recheck()
		err = nil
	}
	r.end("repair", err)
}

// recheck has the segment inspected again if one of its ranges has become valid. A read error may
// have been transient, or an operator may have restored the bytes.
func (r *repair) recheck() {
	l, g := r.log, r.seg
	for _, bad := range r.ranges {
		if g.removed || g.file == nil {
			return
		}
		if bad.why == errOtherBatches { // its batches always look valid; a restart compares them again
			continue
		}
		check := NewSegmentCheck(bad.from, bad.to, l.Epochs())
		all := func(record.Batch, int64) bool { return true }
		c := checkedScan{g.reader(), check, bad.pos, bad.end, 0, all}
		l.scanChecked(c, func(found scanResult) {
			if found.err == nil {
				l.inspector.suspect(g)
			}
		})
	}
}

// findCopies makes sure that a replica has the start of each range, before the work begins.
func (r *repair) findCopies(done func(error)) {
	sequence(len(r.ranges), func(i int, next func(error)) {
		r.fetch(r.ranges[i].from, r.ranges[i].to, func(_ []byte, _ int64, err error) { next(err) })
	}, func(missing error) { // a misplaced neighbour can be the reason
		r.checkNeighbours(missing == nil, func(err error) { done(cmp.Or(err, missing)) })
	})
}

// closeSegment rolls the segment if it is the active one, and waits until its files are complete.
func (r *repair) closeSegment(done func(error)) {
	l := r.log
	if r.seg == l.active && l.isSteady() && !l.isFull() {
		l.roller.roll()
	}
	nothing := func(next func(error)) { next(nil) }
	steps(r.step(done),
		func(next func(error)) { l.pipeline.queueTask("await the roll", nothing, next) },
		func(next func(error)) { l.upkeep.queue("await the roll", nothing, next) },
		func(next func(error)) {
			if r.upTo = l.segmentEnd(r.seg); r.seg.removed || !l.isSettled(r.seg) {
				next(errAbandoned)
				return
			}
			next(nil)
		})
}

// widen makes one range of a segment whose valid batches may be outdated. It stops doing so if the
// other replicas answer and lack some of those batches: they may need this one's for their repair.
func (r *repair) widen(done func(error)) {
	g := r.seg
	r.isWidened = g.repairsWhole && len(r.ranges) > 0 && g.postponements < mostPostponements
	if r.isWidened {
		all := corruptRange{from: g.base, to: r.upTo, end: g.size}
		if g.hasWrongSum || r.ranges[0].why == errOtherBatches {
			all.why = errOtherBatches
		}
		r.ranges = []corruptRange{all}
	}
	done(nil)
}

// write writes the valid batches of the segment and the copies of the others, in order.
func (r *repair) write(done func(error)) {
	pos, offset := int64(0), r.seg.base
	r.sum = newSumCheck(r.seg, r.seg.size)
	sequence(len(r.ranges), func(i int, next func(error)) {
		bad := r.ranges[i]
		steps(func(err error) { pos, offset = bad.end, bad.to; next(err) },
			func(next func(error)) { r.copyValid(pos, bad.pos, offset, next) },
			func(next func(error)) { r.copyFetched(bad, next) })
	}, func(err error) {
		if err != nil {
			done(err)
			return
		}
		r.copyValid(pos, r.seg.size, offset, func(err error) {
			if err == nil {
				r.indexAborts()
			}
			done(err)
		})
	})
}

// compareSum has the next attempt replace all batches if the sum contradicts the batches that seemed
// valid. The new segment's sum would otherwise confirm them. A copy that is compacted differently
// has another size.
func (r *repair) compareSum(done func(error)) {
	if g := r.seg; r.sum.differs() && len(r.ranges) > 0 && !g.repairsWhole && g.certain() > 0 {
		g.repairsWhole, g.hasWrongSum, g.postponements = true, true, 0
		done(errAbandoned)
		return
	}
	done(nil)
}

// omits reports whether the new segment lacks a transaction's marker because it was deleted.
func (r *repair) omits(t AbortedTxn) bool {
	return slices.ContainsFunc(r.omitted, func(o OffsetRange) bool {
		return o.From <= t.LastOffset && t.LastOffset < o.To
	})
}

// copyValid copies the batches in [pos, end) of the segment, which begin at offset or later.
func (r *repair) copyValid(pos, end, offset int64, done func(error)) {
	l := r.log
	if r.seg.removed || r.seg.file == nil {
		done(errAbandoned)
		return
	}
	var batches []byte
	visit := func(b record.Batch, _ int64) bool {
		if len(batches) >= l.copyBytes() {
			return false
		}
		batches = append(batches, b...)
		return true
	}
	check := l.checkOf(r.seg, offset)
	l.scanChecked(checkedScan{r.seg.reader(), check, pos, end, 0, visit}, func(found scanResult) {
		if isCorruption(found.err) { // more than the inspection has found
			l.inspector.suspect(r.seg)
			found.err = errAbandoned
		}
		steps(done,
			func(next func(error)) { next(r.check(found.err)) },
			func(next func(error)) { r.append(batches, next) },
			func(next func(error)) {
				if found.pos >= end {
					next(nil)
					return
				}
				r.copyValid(found.pos, end, found.next, next)
			})
	})
}

// copyFetched writes other replicas' batches for what is left of a range.
func (r *repair) copyFetched(rest corruptRange, done func(error)) {
	if rest.from >= rest.to {
		done(nil)
		return
	}
	deleted := OffsetRange{rest.from, min(r.log.logStart, rest.to)}
	r.fetch(rest.from, rest.to, func(batches []byte, reached int64, err error) {
		switch {
		case errors.Is(err, ErrNoGoodCopy):
			r.copyOwnRest(rest, err, done)
		case err != nil:
			done(err)
		default:
			if deleted.From < deleted.To {
				r.omitted = append(r.omitted, deleted)
			}
			rest.from, rest.pos = reached, rest.pos+int64(len(batches))
			steps(done,
				func(next func(error)) { r.append(batches, next) },
				func(next func(error)) { r.copyFetched(rest, next) })
		}
	})
}

// copyOwnRest keeps the segment's own batches if they are valid and fill the rest of a range
// exactly. Otherwise it fails with missing.
//
// Counter-example without it: a flipped bit raises offset 16 to 17, so the range has both batches.
// The only follower has 16, and cannot fetch 17 until the repair is over.
func (r *repair) copyOwnRest(rest corruptRange, missing error, done func(error)) {
	if r.seg.removed || r.seg.file == nil || rest.pos >= rest.end || rest.why == errOtherBatches {
		done(missing)
		return
	}
	next := rest.from
	continues := func(b record.Batch, _ int64) bool {
		if b.BaseOffset() != next {
			return false
		}
		next = b.NextOffset()
		return true
	}
	check := r.log.checkOf(r.seg, rest.from)
	scan := checkedScan{r.seg.reader(), check, rest.pos, rest.end, 0, continues}
	r.log.scanChecked(scan, func(found scanResult) {
		if found.err != nil || found.pos < rest.end || next != rest.to {
			done(missing)
			return
		}
		r.copyValid(rest.pos, rest.end, rest.from, done)
	})
}

// fetch gets the first batches of [from, to), and the offset that they reach. Records that were
// deleted from the log's start need no copy. Those that are only below the local start do: a
// restart moves that back to the segment's base.
func (r *repair) fetch(from, to int64, done func(batches []byte, reached int64, err error)) {
	l := r.log
	start := max(from, l.logStart)
	if start >= to {
		done(nil, to, nil)
		return
	}
	var own []byte
	reached := from
	mayBeCompacted := l.config.Compact && start < l.DecidedUpTo()
	r.source(start, mayBeCompacted, func(c RepairCopy) bool {
		own, reached = r.ownBatches(c, from, to)
		return reached > start
	}, func(isAccepted bool) {
		err := r.check(nil)
		if err == nil && !isAccepted {
			err = fmt.Errorf("%w of offsets %d to %d", ErrNoGoodCopy, start, to-1)
		}
		done(own, reached, err)
	})
}

func (r *repair) append(batches []byte, done func(error)) {
	if len(batches) == 0 {
		done(nil)
		return
	}
	pos := r.made.size
	for rest := batches; len(rest) > 0; {
		b, after, _ := record.Parse(rest)
		r.add(b)
		h := b.Header()
		r.sum.add(&h)
		r.txns.add(b)
		rest = after
	}
	r.made.file.WriteAt([][]byte{batches}, pos, r.step(done))
}

// saveLogStart checkpoints the log start if the new segment may lack records below it.
//
// Counter-example without it: offset 40 is corrupt, the log start moves from 36 to 41, and the
// repair omits 40. After a crash the log starts at 36 again, and has a hole.
func (r *repair) saveLogStart(done func(error)) {
	if err := r.check(nil); err != nil || len(r.ranges) == 0 || r.ranges[0].from >= r.log.logStart {
		done(err)
		return
	}
	resume := func(err error) {
		if r.onCancel != nil {
			r.onCancel = nil
			done(r.check(err))
		}
	}
	// The checkpoint may wait for the disk space that the deletion of this log would free.
	r.onCancel = func() { resume(errAbandoned) }
	r.log.saveCheckpoints(resume)
}

// onRepaired runs when the new segment has taken the place of the corrupt one.
func (r *repair) onRepaired() {
	l := r.log
	// A replica that is less compacted may have brought superseded records back.
	l.onceCleaned, l.rewriter.resumeAt = max(l.onceCleaned, l.cleaned), 0
	l.cleaned, l.rewriter.isUncleanable = min(l.cleaned, r.seg.base), false
	for _, bad := range r.ranges {
		bad.from = min(max(bad.from, l.logStart), bad.to) // deleted records got no copy
		l.emitRange(event.RecordsRepaired, bad, l.fullPath(r.keptName()))
	}
}

func (r *repair) keptName() string {
	name := fmt.Sprintf("%020d.at-%d%s", r.seg.base, r.nowMs, logSuffix)
	return path.Join(r.log.dir, corruptDir, name)
}

// keepCorrupt moves the corrupt file out of the way of the swap, which would delete it.
func (r *repair) keepCorrupt(done func(error)) {
	l, d := r.log, r.log.env.Disk
	steps(done,
		func(next func(error)) { d.Mkdir(l.path(corruptDir), next) },
		func(next func(error)) { d.SyncDir(l.dir, next) },
		func(next func(error)) {
			renameFile(d, l.pathOf(r.seg.base, logSuffix), r.keptName(), next)
		},
		func(next func(error)) { l.copies.note(corruptDir); d.SyncDir(l.path(corruptDir), next) })
}
