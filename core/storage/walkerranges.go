package storage

import (
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
)

// No CRC covers a batch's offset, and a corrupt neighbour cannot contradict it. So a batch between
// a corrupt range and a gap joins the range, unless compaction explains the gap. In that case the
// repair compares the batch with another replica (repairedges.go).
//
// Counter-example without it: the batch with offsets 1 and 2 is corrupt, and a flipped bit raises
// the batch before it from 0 to 2. The range begins at 3, so the repair drops two records.

// reach is how many batches before it a corrupt range may take in. Two batches with the same
// flipped bit agree with each other.
const reach = 2

// placement is where a Walker has seen a batch with the right CRC.
type placement struct {
	Span
	expected   int64 // the offset after its predecessor
	allowsGaps bool  // so only another replica can tell whether its offset is right
}

func (b *placement) followsOddGap() bool { return b.expected < b.From && !b.allowsGaps }

// asRange is the batch as the beginning of a corrupt range.
func (b *placement) asRange(problem error) Span {
	return Span{Kind: SpanCorrupt, Pos: b.Pos, From: b.expected, Header: b.Header, Problem: problem}
}

// allowsGap reports whether a batch may begin later than expected. A compressed message set of
// version 0 or 1 seems to, because its base is its last offset.
func allowsGap(h *record.Header, expected, compactedBelow int64) bool {
	return h.IsLegacy() && h.Codec() != record.None || expected < compactedBelow
}

// place describes the batch at w.pos.
func (w *Walker) place(h *record.Header, expected int64) placement {
	s := Span{Pos: w.pos, End: w.pos + int64(h.Size), From: h.BaseOffset, To: h.NextOffset()}
	s.Header = *h
	return placement{s, expected, allowsGap(h, expected, w.o.CompactedBelow)}
}

func (w *Walker) isMisplaced(b *placement) bool {
	return b.allowsGaps && slices.Contains(w.o.misplaced, b.Header.CRC)
}

// accept adds a batch to the run, and decides on the batches that no later range can reach.
func (w *Walker) accept(b placement) {
	if w.run = append(w.run, b); len(w.run) > reach {
		w.closeRange(false)
		w.confirm(len(w.run) - reach)
	}
}

// confirm returns the first batches of the run as valid.
func (w *Walker) confirm(batches int) {
	for ; batches > 0; batches-- {
		w.o.recovery.onValid(&w.run[0])
		w.spans, w.run = append(w.spans, w.run[0].Span), slices.Delete(w.run, 0, 1)
	}
}

// discredit takes the last batch out of the run.
func (w *Walker) discredit() placement {
	invariant.Check(len(w.run) > 0, "a walk blames a batch before its first one")
	last := w.run[len(w.run)-1]
	w.run = w.run[:len(w.run)-1]
	return last
}

// reject begins or extends an invalid range, and starts the search for its end. The candidate is at
// w.pos. blamesLast says that the range begins with the batch before it.
func (w *Walker) reject(c *candidate, problem error, blamesLast bool) {
	bad := Span{
		Kind: SpanCorrupt, Pos: w.pos, From: w.expected(), Header: c.header, Problem: problem,
		isCut: c.problem == errCut,
	}
	mayBeValid := false
	switch {
	case bad.From >= w.o.Durable && c.looksTorn(w.pos):
		bad.Kind = SpanTorn
		w.endLog()
		w.openRange(bad, 0)
	case blamesLast:
		last := w.discredit()
		w.openRange(last.asRange(problem), reach-1)
		// Either of two overlapping batches may be misplaced, unless this one continues a dense log.
		base := c.header.BaseOffset
		continues := !last.allowsGaps && base == last.expected+last.To-last.From
		mayBeValid = c.problem == nil && (base >= last.To || continues)
	default:
		w.openRange(bad, reach)
	}
	if w.checkFrom(w.open.From + 1); mayBeValid {
		w.searchHere()
		return
	}
	w.searchAfter(&c.header, bad.From)
}

// expected is the offset after the last batch with the right CRC.
func (w *Walker) expected() int64 {
	if n := len(w.run); n > 0 {
		return w.run[n-1].To
	}
	return w.o.Base
}

// openRange begins an invalid range, which may take in some batches of the run. If no valid batch
// has followed the open range, that one continues instead and keeps its kind.
func (w *Walker) openRange(bad Span, batches int) {
	if w.open != nil && len(w.run) == 0 {
		return
	}
	w.closeRange(false)
	w.confirm(len(w.run) - batches)
	for i := range w.run {
		b := &w.run[i]
		if b.followsOddGap() || w.isMisplaced(b) {
			bad.From, bad.Pos, bad.Header, w.run = b.expected, b.Pos, b.Header, w.run[:i]
			break
		}
		if b.allowsGaps {
			n := neighbour{b.Header.CRC, b.From, b.expected, b.To, OffsetRange{b.expected, b.From}}
			bad.neighbours = append(bad.neighbours, n)
		}
	}
	w.confirm(len(w.run))
	w.open, w.hasInvalid = &bad, true
}

// closeRange ends the open range, if there is one, before the first batch of the run or after it.
// endsFile says that the file has nothing after the run.
func (w *Walker) closeRange(endsFile bool) {
	if w.open == nil {
		return
	}
	w.run[0].expected = w.run[0].From // the range has the offsets before it
	first := w.run[0]
	gapEnd, isOdd := first.To, false
	switch {
	case len(w.run) > 1:
		gapEnd, isOdd = w.run[1].From, w.run[1].followsOddGap()
	case endsFile && w.o.End != NoEnd:
		gapEnd, isOdd = w.o.End, first.To < w.o.End && first.To >= w.o.CompactedBelow
	}
	if isOdd || w.isMisplaced(&first) {
		w.run = slices.Delete(w.run, 0, 1)
		w.endRange(first.End, gapEnd)
	} else {
		if first.allowsGaps {
			gap := OffsetRange{first.To, gapEnd}
			n := neighbour{first.Header.CRC, first.From, w.open.From, gapEnd, gap}
			w.open.neighbours = append(w.open.neighbours, n)
		}
		w.endRange(first.Pos, first.From)
	}
	if w.loneAt = first.End; len(w.run) > 0 {
		w.loneAt = w.run[0].End
	}
	w.confirm(min(len(w.run), 1)) // so two ranges never touch
}

// endRange returns the open range, which ends at a position and an offset.
func (w *Walker) endRange(end, to int64) {
	bad := w.open
	bad.End, bad.To, bad.followsLone = end, to, w.loneAt > 0 && w.loneAt == bad.Pos
	bad.Problem = cmp.Or(w.window.errorIn(bad.Pos, end), bad.Problem)
	w.spans, w.open = append(w.spans, *bad), nil
}

// endLog decides on a run with which the log ends. No successor can confirm its last batch.
func (w *Walker) endLog() {
	if problem := w.o.recovery.checkLast(w); problem != nil {
		last := w.discredit()
		w.openRange(last.asRange(problem), 0)
		w.endRange(last.End, w.o.End)
	}
}

// finish decides on all that is left at the end of the file.
func (w *Walker) finish() {
	w.isDone = true
	if problem := w.check.End(); problem != nil {
		last := w.discredit()
		w.openRange(last.asRange(problem), reach-1)
	} else if w.o.End == NoEnd {
		w.endLog()
	}
	if w.open != nil && len(w.run) == 0 {
		w.endRange(w.o.Size, w.o.End)
	}
	w.closeRange(true)
	w.confirm(len(w.run))
}
