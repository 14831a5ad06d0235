package storage

import (
	"cmp"
	"errors"
	"math"

	"github.com/lockstep/lockstep/core/internal/recovery"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk"
)

// The steps with which a logReader reads batches.

// inlineTailBytes is the size up to which a log's end is checked on the loop. A start reads the end
// of every log, and the hand-over to another goroutine would cost more than such a check.
const inlineTailBytes = 16 << 10

// readTail reads the last segment of a cleanly closed log, from its last index entry on.
func (r *logReader) readTail(next func(error)) {
	if len(r.all) == 0 {
		next(nil)
		return
	}
	last := len(r.all) - 1
	l, g := r.log, r.all[last]
	if !r.scope.IsTrusted {
		r.checkWasEmpty(g, g.size)
		next(nil)
		return
	}
	size, tail := g.size, &recovery.Tail{End: recovery.Offset(g.base), IsValid: true}
	visit := func(s *Span) bool {
		if s.Kind != SpanValid {
			tail.IsValid = false
			return false
		}
		tail.FollowsGap = recovery.Offset(s.From) > tail.End
		tail.End = recovery.Offset(s.To)
		l.recent.pushRecovered(s, g)
		g.addTailSpan(s)
		return true
	}
	steps(next,
		func(next func(error)) { r.readLastIndexes(last, tail, next) },
		func(next func(error)) { r.readTxnIndex(last, next) },
		func(next func(error)) {
			g.size, g.since, g.sums.batches = g.index.lastPosition(), 0, batchSum{}
			o := r.walkOptions(g, size)
			o.pos, o.CompactedBelow = g.size, math.MaxInt64
			inline := l.env.Buggify.Threshold("storage/inline-tail-bytes", inlineTailBytes)
			o.isInline = size-o.pos <= int64(inline)
			r.walk(g, o, visit, next)
		},
		func(next func(error)) {
			r.compareClosedSums(g, tail)
			r.checkWasEmpty(g, size)
			r.found.Tail = tail
			r.scope = recovery.Survey(&r.found)
			next(nil)
		})
}

// readLastIndexes loads the indexes of the last segment. It makes bad ones again, in memory.
func (r *logReader) readLastIndexes(last int, tail *recovery.Tail, next func(error)) {
	l, g := r.log, r.all[last]
	readIndexes(l, g, func(read *segment, name string, err error) {
		if err == nil {
			g.sums.index, g.sums.times = read.sums.index, read.sums.times
			g.adoptIndex(read.index, read.times)
			l.useIndex(g)
			l.checkIdentity(g, next)
			return
		}
		if !isCorruption(err) && !errors.Is(err, disk.ErrNotExist) {
			next(err)
			return
		}
		l.reportFile(name, err)
		made := newSegment(g.base, g.createdMs)
		(&indexBuild{job: newJob(l, g, samePositions), made: made}).scan(func(err error) {
			r.found.Segments[last].HasBadIndex, tail.IsValid = true, !made.isTimeGuessed
			made.seal()
			g.maxTimestamp, g.maxTimestampOffset = made.maxTimestamp, made.maxTimestampOffset
			g.adoptIndex(made.index, made.times)
			g.sums.index, g.sums.times = checksum(g.index.marshal()), checksum(g.times.marshal())
			next(err)
		})
	})
}

// walkOptions describes a segment whose file has a size.
func (r *logReader) walkOptions(g *segment, size int64) WalkOptions {
	o := walkOptions(r.log, g, size, r.log.segmentEnd(g))
	o.Durable, o.largest = int64(r.scope.Durable), 0
	o.cachedBelow = min(o.cachedBelow, int64(r.scope.Cached))
	return o
}

// walkedSegment is what a walk has found, besides the runs.
type walkedSegment struct {
	whole   prefix
	invalid map[int]*invalidRun // by the index of the run
	edges   []record.Header     // see noteEdge
}

type invalidRun struct {
	span   Span
	before prefix // the log continues with it if it is cut at this run
}

// prefix is the indexes and the last batches of a segment's first runs.
type prefix struct {
	seg    segment
	recent recent
}

// walkSegments is the second round.
func (r *logReader) walkSegments(next func(error)) {
	r.walks = make([]*walkedSegment, len(r.all))
	r.rules.stored.entries = epochsFromPlan(r.scope.Checkpoint)
	r.rules.ends, r.rules.hasGap = convert[int64](r.scope.BatchEnds), r.log.manifest.hasGap
	isNeeded := true
	sequence(len(r.all)-r.scope.First, func(n int, next func(error)) {
		i := r.scope.First + n
		if isNeeded = isNeeded && r.scope.NeedsWalk(&r.found, i); !isNeeded {
			next(nil)
			return
		}
		r.walkSegment(i, next)
	}, next)
}

// walkSegment takes all of a closed segment for corrupt if it contradicts the manifest's sum. The
// log would otherwise adopt a wrong epoch from it, and then no replica's copy would fit.
func (r *logReader) walkSegment(i int, done func(error)) {
	g, found := r.all[i], &r.found.Segments[i]
	r.beginWalk(i)
	r.rules.epoch = r.scope.EpochBefore(&r.found, i, r.rules.epoch)
	o, rules, sum := r.walkOptions(g, int64(found.Size)), r.rules, newSumCheck(g, int64(found.Size))
	if o.recovery = &r.rules; i == len(r.all)-1 {
		o.closedSize = r.closedSize
	}
	var failure error
	r.walk(g, o, func(s *Span) bool {
		if r.found.IsMetadata && errors.Is(s.Problem, disk.ErrIO) {
			failure = s.Problem // a cut would be final, and the error may not be
			return false
		}
		sum.addValid(*s)
		r.takeSpan(i, s)
		return true
	}, func(err error) {
		if g.isDescribed && sum.differs() {
			r.rules = rules
			r.beginWalk(i)
			r.takeSpan(i, &Span{
				Kind: SpanCorrupt, End: o.Size, From: o.Base, To: o.End, Problem: errOtherBatches,
			})
		}
		done(cmp.Or(err, failure))
	})
}

func (r *logReader) beginWalk(i int) {
	g := r.all[i]
	whole := prefix{*newSegment(g.base, g.createdMs), recent{all: r.log.recent.all}}
	r.walks[i] = &walkedSegment{whole: whole, invalid: map[int]*invalidRun{}}
	r.found.Segments[i].Runs = nil
}

func (r *logReader) takeSpan(i int, s *Span) {
	l, w, found := r.log, r.walks[i], &r.found.Segments[i]
	runs := len(found.Runs)
	if found.Runs = addRun(found.Runs, s); s.Kind == SpanValid {
		w.whole.recent.pushRecovered(s, r.all[i])
		w.noteEdge(&s.Header, len(found.Runs) > runs)
	} else {
		w.invalid[runs] = &invalidRun{*s, w.whole}
		w.whole.recent = recent{all: l.recent.all} // it must be dense
	}
	w.whole.seg.addSpan(s, l.config.IndexIntervalBytes)
}

// addRun appends the next span of a file to its runs.
func addRun(all []recovery.Run, s *Span) []recovery.Run {
	n, h := len(all), &s.Header
	followsBatch, before := n > 0 && all[n-1].Kind == recovery.Valid, recovery.Offset(s.From)
	if followsBatch {
		before = all[n-1].To
	}
	if s.Kind != SpanValid || !followsBatch || all[n-1].Epoch != h.LeaderEpoch {
		kinds := [...]recovery.Kind{
			SpanValid: recovery.Valid, SpanCorrupt: recovery.Corrupt, SpanTorn: recovery.Torn,
		}
		overlap, _ := s.Problem.(overlapError)
		all = append(all, recovery.Run{
			Kind: kinds[s.Kind], Pos: recovery.Position(s.Pos), From: recovery.Offset(s.From),
			HasHeader: h.Size > 0, Epoch: h.LeaderEpoch, IsShort: s.isCut,
			IsForeign: s.Problem == errForeign, Overlaps: overlap.continues,
		})
	}
	run := &all[len(all)-1]
	run.LastBase, run.BeforeLast, run.EndsLegacy = recovery.Offset(s.From), run.To, h.IsLegacy()
	run.End, run.To = recovery.Position(s.End), recovery.Offset(s.To)
	if s.Kind == SpanValid && h.IsLegacy() { // a compressed message set does not state its count
		run.Records += int64(run.To - before)
	} else if s.Kind == SpanValid {
		run.Records += int64(h.Count)
	}
	return all
}

// pushRecovered adds a valid span of a segment, and forgets the oldest batches.
func (r *recent) pushRecovered(s *Span, g *segment) {
	r.pushStored(&s.Header, g, int32(s.Pos))
	r.forget(r.all.keptBatches(), math.MaxInt64)
}

// keptPrefix returns the segment's first runs.
func (w *walkedSegment) keptPrefix(runs int) *prefix {
	if cut := w.invalid[runs]; cut != nil {
		return &cut.before
	}
	return &w.whole
}
