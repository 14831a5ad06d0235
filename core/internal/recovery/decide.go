package recovery

import (
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/invariant"
)

// Plan is what a start does with a log.
type Plan struct {
	Scope
	End End // the log end offset

	// Kept has an entry for each of the first segments. The others are set aside.
	Kept []Kept
	// Cut is why the log ends before its files do; nil if it does not.
	Cut *Cut
	// BatchesEnd is the offset after the kept segments.
	BatchesEnd Offset
	// BeginsAgain says that the log drops the kept segments too, and begins empty at End.
	BeginsAgain  bool
	SetsAllAside bool // and keeps a copy of them

	Lost Size // the bytes that leave the log
	// IsShortened says that the log lacks records which it once had, or IsMixed.
	IsShortened bool
	// IsMixed says that the log's files are from different moments, as in a copy of a running
	// broker. The plan drops nothing for that reason, but a follower fetches the whole log again.
	IsMixed bool
	// Unconfirmed is the offset before a batch whose own offset or leader epoch may be wrong, or
	// Never. The plan keeps that batch, and a follower compares it with its leader's.
	Unconfirmed Offset
	// WithdrawsManifest says that the plan changes a segment which the manifest may describe.
	WithdrawsManifest bool
	// ReindexFrom is the base from which the transaction indexes are made again, or Never.
	ReindexFrom Offset

	Epochs Epochs
	// RewritesEpochs says that the epoch checkpoint may lack some of them.
	RewritesEpochs bool
}

// Kept is the plan for a segment that stays.
type Kept struct {
	Size        Size
	BuildsIndex bool // its index files are bad, and no reading has made them again
	// WritesIndex says that the indexes of the reading are sealed and written. A segment with a
	// corrupt range takes no more appends, even if it is the last one.
	WritesIndex bool
	// RepairsWhole says that the valid batches may be those of an earlier version of the file.
	RepairsWhole bool

	// The other fields are for a walked segment.
	IsWalked bool
	Runs     int // how many of its runs stay
	End      Offset
	Corrupt  []Range
}

// Range is a corrupt run that stays in the log.
type Range struct {
	Run int    // its index
	To  Offset // may be less than the run's
}

// Cut is the place at which a log is cut.
type Cut struct {
	Segment int
	Run     int   // the first one that goes; -1: the whole segment goes
	Aside   []Run // the runs of that segment to keep a copy of; none if they are all torn
}

// IsWorthACopy reports whether runs that leave a log are more than an interrupted write.
func IsWorthACopy(runs []Run) bool {
	return slices.ContainsFunc(runs, func(r Run) bool { return r.Kind != Torn })
}

// decision is a Plan in the making.
type decision struct {
	Plan
	f *Findings
}

// Decide returns the plan for complete findings. It changes nothing.
func Decide(f *Findings) Plan {
	d := decision{Plan{Scope: Survey(f), Kept: make([]Kept, 0, len(f.Segments))}, f}
	d.Epochs, d.RewritesEpochs, d.End.Proof = slices.Clone(d.epochs), d.rewriteEpochs, d.proof
	for i := 0; i < len(f.Segments) && d.Cut == nil; i++ {
		switch g := &f.Segments[i]; {
		case i < d.First:
			d.Kept = append(d.Kept, Kept{Size: g.Size, BuildsIndex: g.HasBadIndex})
		case d.IsTrusted:
			d.Kept = append(d.Kept, Kept{Size: g.Size, WritesIndex: g.HasBadIndex})
			d.End.Offset = f.Tail.End
		case i > d.First && d.cutsBefore(g):
			d.Cut = &Cut{Segment: i, Run: -1}
		default:
			d.takeSegment(i)
		}
	}
	d.BatchesEnd, d.ReindexFrom = d.End.Offset, d.Reindex(f, f.Segments[:len(d.Kept)])
	if d.Cut != nil { // a new segment may follow the cut, and begin below the recovery point
		d.SyncFrom = min(d.SyncFrom, f.Segments[len(d.Kept)-1].Base)
	}
	d.compareWithLogStart()
	d.account()
	d.compareWithManifest()
	d.findUnconfirmed()
	return d.Plan
}

func (d *decision) cutsBefore(g *Segment) bool {
	end := d.End.Offset
	known := facts{overlaps: g.Base < end, followsHole: d.followsHole(d.f, g.Base, end)}
	return d.Cases.match(keepSegment, &known) != nil
}

// takeSegment adds the runs of a walked segment, up to a cut.
func (d *decision) takeSegment(i int) {
	g, kept := &d.f.Segments[i], Kept{IsWalked: true}
	invariant.Check(len(g.Runs) > 0 || g.Size == 0, "the segment at %d was not walked", g.Base)
	d.End = End{g.Base, ByBatches}
	if n := len(d.Epochs.before(g.Base)); n < len(d.Epochs) {
		d.Epochs, d.RewritesEpochs = d.Epochs[:n], true
	}
	for j := range g.Runs {
		if r := &g.Runs[j]; r.Kind == Valid {
			d.takeBatches(r)
		} else if d.takeInvalid(i, j) {
			kept.Corrupt = append(kept.Corrupt, Range{j, d.End.Offset})
		} else {
			d.Cut = &Cut{Segment: i, Run: j}
			if IsWorthACopy(g.Runs[j:]) {
				d.Cut.Aside = g.Runs[j:]
			}
			break
		}
		kept.Runs, kept.Size = j+1, Size(g.Runs[j].End)
	}
	kept.End = d.End.Offset
	kept.WritesIndex = len(kept.Corrupt) > 0 || d.Cut == nil && i < len(d.f.Segments)-1
	d.Kept = append(d.Kept, kept)
}

// takeBatches adds a valid run. A new epoch starts where the log ended. But a repair may have left
// a gap below the log start, and only the checkpoint has the epochs of that gap.
func (d *decision) takeBatches(r *Run) {
	start := d.End.Offset
	d.End = End{r.To, ByBatches}
	if r.Epoch < 0 || r.Epoch < d.Epochs.latest() {
		return
	}
	if gapEnd := min(r.From, d.f.Marks.LogStart); start < gapEnd {
		for _, e := range d.Checkpoint.before(gapEnd + 1) {
			if start <= e.Start && d.Epochs.latest() < e.Epoch && e.Epoch <= r.Epoch {
				start = e.Start
				d.assign(e)
			}
		}
	}
	d.assign(Epoch{r.Epoch, start})
}

func (d *decision) assign(e Epoch) {
	d.RewritesEpochs = assign(&d.Epochs, e) || d.RewritesEpochs
}

// takeInvalid decides on a run of a segment, and reports whether it stays. Its leader epochs are
// then the checkpoint's, up to that of the next batch.
func (d *decision) takeInvalid(segment, run int) (stays bool) {
	runs := d.f.Segments[segment].Runs
	r, isLast := &runs[run], run == len(runs)-1
	known := facts{isTorn: r.Kind == Torn, isMetadata: d.f.IsMetadata, isShort: r.IsShort}
	known.precedesBatch = !isLast && runs[run+1].Kind == Valid
	known.endsLog = !known.precedesBatch && (!isLast || segment == len(d.f.Segments)-1)
	end, lastEpoch := r.To, int32(math.MaxInt32)
	switch {
	case known.precedesBatch:
		lastEpoch = runs[run+1].Epoch
		known.knowsEpochs = lastEpoch <= d.Epochs.latest() ||
			d.Checkpoint.at(runs[run+1].From) == lastEpoch
	case known.endsLog:
		proven := d.provenEnd(r)
		end, known.proof, known.knowsEpochs = proven.Offset, proven.Proof, d.knowsEpochs(r)
	default: // the checkpoint has all epochs of a segment that another one follows
		known.knowsEpochs = d.Checkpoint != nil || d.knowsEpochs(r)
	}
	row := d.Cases.match(keepRun, &known)
	if row.action == cut {
		return false
	}
	for _, e := range d.Checkpoint.before(end) {
		if d.Epochs.latest() < e.Epoch && e.Epoch <= lastEpoch {
			d.assign(Epoch{e.Epoch, max(e.Start, r.From)})
		}
	}
	d.End = End{end, row.proof}
	return true
}

// knowsEpochs reports whether the epochs of a corrupt run that no batch follows are certain. The
// checkpoint has all epochs below the recovery point, but the run may reach beyond that.
func (d *decision) knowsEpochs(r *Run) bool {
	if !r.HasHeader {
		return d.Checkpoint != nil
	}
	return r.Epoch <= max(d.Epochs.latest(), d.Checkpoint.at(r.From))
}

// provenEnd returns the highest offset up to which the log durably had a corrupt run that ends it.
// There is no proof if nothing shows an offset within the run.
func (d *decision) provenEnd(r *Run) End {
	marks, best := &d.f.Marks, End{Offset: r.From}
	consider := func(offset Offset, proof Proof, holds bool) {
		if offset = min(offset, r.To); holds && offset > best.Offset {
			best = End{offset, proof}
		}
	}
	consider(d.f.lastSnapshot(), BySnapshot, true)
	// The recovery point of a log that is fsynced whole is its last offset.
	consider(marks.HighWatermark, ByCheckpoint, marks.HighWatermark <= marks.RecoveryPoint+1)
	return best
}

// compareWithLogStart has a log begin again if it has no segment that reaches its log start.
func (d *decision) compareWithLogStart() {
	f := d.f
	known := facts{endsBeforeStart: d.BatchesEnd < f.Marks.LogStart, isTrusted: d.IsTrusted}
	if r := d.Cases.match(keepWhatIsLeft, &known); r != nil {
		d.End = End{f.Marks.LogStart, r.proof}
		d.SetsAllAside, d.WithdrawsManifest = r.action == setAllAside, true
	} else if len(d.Kept) > 0 {
		return
	}
	d.BeginsAgain = true
	if len(f.ReindexMarks) > 0 {
		d.ReindexFrom = min(d.ReindexFrom, d.End.Offset)
	}
	if !f.IsMetadata {
		// The epochs of the dropped batches have replaced later ones, and the log would claim the
		// last of them for the offsets that it has lost.
		d.Epochs = slices.Clone(d.Checkpoint)
	}
}

// account sums up what the log loses.
func (d *decision) account() {
	for i, g := range d.f.Segments {
		isKept := i < len(d.Kept)
		isCut := d.Cut != nil && i >= d.Cut.Segment
		d.WithdrawsManifest = d.WithdrawsManifest || isCut && (!isKept || g.IsDescribed)
		// A snapshot of the metadata replaces the segments that its log drops.
		if d.Lost += g.Size; isKept && (!d.BeginsAgain || d.f.IsMetadata) {
			d.Lost -= d.Kept[i].Size
		}
	}
	// A close writes a snapshot at the log's end. The recovery point lies before the last record.
	d.IsShortened = d.Lost > 0 || d.f.lastSnapshot() > d.End.Offset
}
