package harm

import (
	"math"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/scheduler"
)

// Ever and Now are the earliest and the latest time that a question can begin with. Now finds only
// the harms that last.
const (
	Ever scheduler.Instant = 0
	Now  scheduler.Instant = math.MaxInt64
)

// Record has all harms of one cluster.
type Record struct {
	// OnLoss gets each new result of Lost. It may be nil.
	OnLoss func(node int32, lost Loss)

	clock    func() scheduler.Instant
	all      []*Harm // in the order they began
	kinds    Kind    // of all; it keeps questions cheap in runs without such harms
	watchers []func(*Harm)
}

// New starts an empty record.
func New(clock func() scheduler.Instant) *Record { return &Record{clock: clock} }

// Watch has f see each harm that is added from now on.
func (r *Record) Watch(f func(*Harm)) { r.watchers = append(r.watchers, f) }

// Begin adds a harm that lasts until End.
func (r *Record) Begin(h Harm) *Harm { return r.add(h, Now) }

// Add adds a harm that is over at once.
func (r *Record) Add(h Harm) *Harm { return r.add(h, r.clock()) }

func (r *Record) add(h Harm, ended scheduler.Instant) *Harm {
	h.Began, h.Ended = r.clock(), ended
	r.all, r.kinds = append(r.all, &h), r.kinds|h.Kind
	r.reportLoss(h.Node)
	for _, f := range r.watchers {
		f(&h)
	}
	return &h
}

// End ends a harm, unless it has ended.
func (r *Record) End(h *Harm) { h.Ended = min(h.Ended, r.clock()) }

// EndAll ends the harms of some kinds that overlap a place.
func (r *Record) EndAll(kinds Kind, p Place) {
	for h := r.Covering(kinds, p, Now); h != nil; h = r.Covering(kinds, p, Now) {
		r.End(h)
	}
}

// Covering returns the newest harm of some kinds that overlaps a place, and has lasted at any time
// from since on. It returns nil if there is none.
func (r *Record) Covering(kinds Kind, p Place, since scheduler.Instant) *Harm {
	if r.kinds&kinds == 0 {
		return nil
	}
	for _, h := range slices.Backward(r.all) {
		if h.Kind&kinds != 0 && h.Ended >= since && h.overlaps(p) {
			return h
		}
	}
	return nil
}

// OfFile returns the newest harm of some kinds that a node's file has ever had, or nil. The path
// leaves out the log directory.
func (r *Record) OfFile(kinds Kind, node int32, path string) *Harm {
	for _, h := range slices.Backward(r.all) {
		isIt := h.File == path || strings.HasSuffix(h.File, ":"+path)
		if h.Kind&kinds != 0 && h.Node == node && isIt {
			return h
		}
	}
	return nil
}

// OfSegments returns the newest harm of some kinds that a segment file in a place has ever had, or
// nil.
func (r *Record) OfSegments(kinds Kind, p Place) *Harm {
	for _, h := range slices.Backward(r.all) {
		if h.Kind&kinds != 0 && h.overlaps(p) && strings.HasSuffix(h.File, ".log") {
			return h
		}
	}
	return nil
}

// Lose adds the harm for which the budget counts a whole node as lost until it has caught up.
func (r *Record) Lose(node int32, what Loss) {
	kind := PowerLost
	if what == Synced {
		kind = DiskLost
	}
	r.Add(Harm{Kind: kind, Place: Node(node), Takes: what})
}

// Lost returns the most that harms have taken from a node since it last caught up.
func (r *Record) Lost(node int32) (most Loss) {
	for _, h := range r.all {
		if h.Node == node && !h.isCaughtUp {
			most = max(most, h.Takes)
		}
	}
	return most
}

// CaughtUp says that a node is in all its ISRs. It has no effect while a harm that takes something
// from the node lasts.
func (r *Record) CaughtUp(node int32) {
	stillTakes := func(h *Harm) bool { return h.Node == node && h.Takes != Nothing && h.Lasts() }
	if slices.ContainsFunc(r.all, stillTakes) {
		return
	}
	for _, h := range r.all {
		h.isCaughtUp = h.isCaughtUp || h.Node == node
	}
	r.reportLoss(node)
}

func (r *Record) reportLoss(node int32) {
	if r.OnLoss != nil {
		r.OnLoss(node, r.Lost(node))
	}
}

// Keeper holds a record. A public type embeds it under an unexported alias, and so shares its
// record with the simulator's other packages without exporting a name.
type Keeper struct{ record *Record }

// Keep returns a Keeper of a record.
func Keep(r *Record) Keeper { return Keeper{r} }

func (k Keeper) kept() *Record { return k.record }

// Of returns the record of a value that embeds a Keeper, or nil.
func Of(x any) *Record {
	if k, ok := x.(interface{ kept() *Record }); ok {
		return k.kept()
	}
	return nil
}
