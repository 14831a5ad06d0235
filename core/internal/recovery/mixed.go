package recovery

import (
	"math"
	"slices"
)

// A copy of a running broker has each file from another moment, and a second pass of rsync keeps
// files that the log has removed since. The manifest shows both.

// Returned returns the indexes of the segments that the log has removed before it wrote its
// manifest. It needs only their names and sizes. The caller takes them out of the findings, and
// sets HasReturned.
//
// If a listed segment has changed, the manifest may be the older file, and the others are needed.
func Returned(f *Findings) (indexes []int) {
	if f.Listing != Complete || slices.ContainsFunc(f.Segments, hasChanged) {
		return nil
	}
	for i := range f.lastListed() {
		if !f.Segments[i].IsListed {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

func hasChanged(g Segment) bool {
	isForeign := len(g.Runs) > 0 && g.Runs[0].IsForeign
	return g.IsListed && (g.IsMissing || g.IsShort || g.IsOther || isForeign)
}

// lastListed is the index of the manifest's last segment, or -1.
func (f *Findings) lastListed() int {
	i := len(f.Segments) - 1
	for i >= 0 && !f.Segments[i].IsListed {
		i--
	}
	return i
}

// passesManifest reports whether a segment follows the manifest's last one.
func (f *Findings) passesManifest() bool {
	last := f.lastListed()
	return 0 <= last && last < len(f.Segments)-1
}

// isUnconfirmed reports whether the mark of a clean shutdown lacks the checksums of this log, so
// the log's files may be older than the mark.
func (f *Findings) isUnconfirmed() bool {
	return f.Marks.IsClean && !f.Marks.IsListed && f.Listing != Inherited
}

// lacksManifest reports whether the log should have a manifest. A shutdown writes one unless the
// disk is full, and then only its checksum shows that the files belong to that shutdown.
func (f *Findings) lacksManifest() bool {
	isOdd := f.isUnconfirmed() || f.Tail != nil && f.Tail.HasChanged
	return f.Listing == Lost || f.Listing == Outdated ||
		f.Listing == Unwritten && isOdd && len(f.Segments) > 1
}

// compareWithManifest finds the segments, or the whole log, that only another replica can confirm.
func (d *decision) compareWithManifest() {
	f := d.f
	known := facts{wasMixed: f.WasMixed, isOutdated: f.Listing == Outdated}
	known.grewAfterStop = f.Marks.IsClean && f.Listing == Complete && f.passesManifest()
	last := f.lastListed()
	for i, g := range f.Segments {
		known.hasUnlisted = known.hasUnlisted || !g.IsListed
		known.hasChanged = known.hasChanged || hasChanged(g)
		mayMisfit := f.lacksManifest() || f.Listing == Complete && i > last
		known.hasMisfit = known.hasMisfit || mayMisfit && i > 0 && d.isMisfit(i) ||
			g.IsShort && contradicts(g.Runs, f.Manifest) // no repair would fit the walk's epochs
		if i < len(d.Kept) {
			file := facts{lacksEnd: g.IsShort && !g.IsMissing}
			d.Kept[i].RepairsWhole = d.Cases.match(whatToRepair, &file) != nil
		}
	}
	d.IsMixed = d.Cases.match(trustLog, &known) != nil
	d.IsShortened = d.IsShortened || d.IsMixed
}

// isMisfit reports whether a segment that no manifest lists is from another history than the one
// before it, as far as both were walked.
func (d *decision) isMisfit(i int) bool {
	before, g := d.f.Segments[i-1].Runs, &d.f.Segments[i]
	if len(before) == 0 {
		return false
	}
	end := &before[len(before)-1]
	if len(g.Runs) > 0 && end.Kind == Valid {
		first := &g.Runs[0]
		if first.Kind != Torn && first.HasHeader && 0 <= first.Epoch && first.Epoch < end.Epoch {
			return true
		}
	}
	if d.f.Listing == Complete { // a roll begins a segment where the last one ends
		isCut := d.Cut != nil && (d.Cut.Segment < i || d.Cut.Segment == i && d.Cut.Run < 0)
		leaps := len(g.Runs) > 0 && g.Runs[0].To-end.To > math.MaxInt32 // no segment holds that gap
		return end.Overlaps || !isCut && !leaps && end.Kind == Valid && end.To != g.Base
	}
	return end.Overlaps || contradicts(before, d.f.Checkpoint)
}

// contradicts reports whether some valid batches have another epoch than a history gives them.
func contradicts(runs []Run, history Epochs) bool {
	return slices.ContainsFunc(runs, func(r Run) bool {
		known := history.at(r.From)
		return r.Kind == Valid && min(r.Epoch, known) >= 0 && r.Epoch != known
	})
}
