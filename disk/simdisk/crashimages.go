package simdisk

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/lockstep/lockstep/scheduler"
)

// CrashImages counts the images of CrashStates up to a limit, and reports whether there may be
// more. Unlike CrashStates it is cheap however much is not durable.
//
// The images have an order. The first has lost all that is not durable, and the second has kept
// it. Then come the images that differ from one of these in one decision, then in two, and so on.
// A decision is about a sector, a file's size, a truncation or the directory operations; the
// decisions about the latest changes come first.
func (d *Disk) CrashImages(limit int) (n int, hasMore bool) {
	outcomes, isAll := d.newCrash().distinct(limit + 1)
	return min(len(outcomes), limit), !isAll || len(outcomes) > limit
}

// PowerLossTo is a PowerLoss that draws nothing: it leaves image i of CrashImages, counted from 0,
// or the last image if there are fewer. What was under way did not happen.
func (d *Disk) PowerLossTo(i int) Loss {
	c := d.newCrash()
	outcomes, _ := c.distinct(i + 1)
	f := outcomes[len(outcomes)-1]
	loss := Loss{Moves: len(d.journal.moves) - f[movesDecision]}
	d.forgetInFlight()
	d.journal.settlePrefix(f[movesDecision])
	d.journal.moves = nil
	d.root.restore()
	d.root.files("", func(_ string, n *inode) { n.keep(f[c.first[n]:], &loss) })
	d.recount()
	d.book(loss)
	return loss
}

// outcome has a value for each decision of a power loss: the number of directory operations that
// survive, and then 1 for each part of a change that survives, or 0.
type outcome []int

const movesDecision = 0

// crash is the decisions of a power loss at this moment.
type crash struct {
	trees   []*durableTree // by the number of directory operations that survive
	first   map[*inode]int // a file's first decision
	kept    outcome        // in which all survives
	options []option       // the latest changes first
}

// option is a value of a decision.
type option struct {
	decision, value int
	at              scheduler.Instant // of the change
}

func (d *Disk) newCrash() *crash {
	moves := d.journal.moves
	c := &crash{first: map[*inode]int{}, kept: outcome{len(moves)}}
	for n := range len(moves) + 1 {
		if len(moves) > 0 {
			c.options = append(c.options, option{movesDecision, n, moves[min(n, len(moves)-1)].at})
		}
		c.trees = append(c.trees, d.durableAfter(n))
		for _, file := range c.trees[n].files {
			c.add(file)
		}
	}
	slices.Reverse(c.options)
	slices.SortStableFunc(c.options, func(a, b option) int { return cmp.Compare(b.at, a.at) })
	return c
}

func (c *crash) add(file *inode) {
	if _, isKnown := c.first[file]; isKnown {
		return
	}
	c.first[file] = len(c.kept)
	for i := range file.changes {
		w := &file.changes[i]
		for range w.parts() {
			decision := len(c.kept)
			c.kept = append(c.kept, 1)
			c.options = append(c.options, option{decision, 0, w.since}, option{decision, 1, w.since})
		}
	}
}

// parts is the number of decisions about a change: one for each sector, and one for the size.
func (w *change) parts() int {
	if w.truncation {
		return 1
	}
	return int((w.pos+w.n-1)/sector-w.pos/sector) + 2
}

// mostRepeats is how many outcomes in a row may repeat an image before distinct gives up.
const mostRepeats = 4096

// distinct returns the outcomes of the first images, and whether it has tried all outcomes.
func (c *crash) distinct(limit int) (outcomes []outcome, isAll bool) {
	seen, repeats := map[uint64]bool{}, 0
	try := func(f outcome) bool {
		repeats++
		if h := c.image(f).Hash(); !seen[h] {
			seen[h], repeats = true, 0
			outcomes = append(outcomes, slices.Clone(f))
		}
		return len(outcomes) < limit && repeats < mostRepeats
	}
	// An outcome differs from the nearer extreme in at most half of the parts, and in the moves.
	for changes := range (len(c.kept)-1)/2 + 2 {
		if !c.vary(changes, try) {
			return outcomes, false
		}
	}
	return outcomes, true
}

// vary calls try for each outcome that differs in so many decisions from losing all or from keeping
// all, until try returns false.
func (c *crash) vary(changes int, try func(outcome) bool) bool {
	extremes := []outcome{make(outcome, len(c.kept)), c.kept}
	if changes == 0 {
		return try(extremes[0]) && try(extremes[1])
	}
	var from func(i int, f, extreme outcome, changes int) bool // options[i] is the next change
	from = func(i int, f, extreme outcome, changes int) bool {
		o := c.options[i]
		if f[o.decision] != extreme[o.decision] || o.value == extreme[o.decision] {
			return true
		}
		f[o.decision] = o.value
		defer func() { f[o.decision] = extreme[o.decision] }()
		if changes == 1 {
			return try(f)
		}
		for next := i + 1; next < len(c.options); next++ {
			if !from(next, f, extreme, changes-1) {
				return false
			}
		}
		return true
	}
	for i := range c.options {
		for _, extreme := range extremes {
			if !from(i, slices.Clone(extreme), extreme, changes) {
				return false
			}
		}
	}
	return true
}

func (c *crash) image(f outcome) *Image {
	t := c.trees[f[movesDecision]]
	m := &Image{Dirs: t.dirs}
	for i, file := range t.files {
		left := content{data: bytes.Clone(file.data), changes: file.changes, forgotten: file.forgotten}
		left.keep(f[c.first[file]:], new(Loss))
		m.Files = append(m.Files, ImageFile{t.names[i], left.data})
	}
	return m
}

// keep is losePower with given decisions, in the order of the changes and their parts.
func (c *content) keep(decisions outcome, loss *Loss) {
	wrote := make([][]byte, len(c.changes))
	for i := len(c.changes) - 1; i >= 0; i-- {
		wrote[i] = c.undo(&c.changes[i])
	}
	for i := range c.changes {
		w := &c.changes[i]
		own := decisions[:w.parts()]
		decisions = decisions[len(own):]
		if w.truncation {
			c.redoTruncation(w, own[0] == 1, loss)
			continue
		}
		var kept int64
		for j, p := range sectors(wrote[i], w.pos) {
			if own[j] == 1 {
				kept += c.put(p.data, p.pos)
			}
		}
		if end := w.pos + w.n; own[len(own)-1] == 1 && end > c.size() {
			c.setSize(end)
		}
		loss.count(kept, w.n)
	}
	c.changes = nil
	c.evict()
}
