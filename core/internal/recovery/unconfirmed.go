package recovery

import "slices"

// No CRC covers a batch's offset or leader epoch. Its successor, the manifest or a checkpoint
// confirms them, but the last segment of a log that has crashed may lack all three.

// findUnconfirmed sets Plan.Unconfirmed.
func (d *decision) findUnconfirmed() {
	d.Unconfirmed = Never
	last := len(d.Kept) - 1
	if d.f.IsMetadata || d.BeginsAgain || !d.Kept[last].IsWalked || d.Kept[last].Runs == 0 {
		return
	}
	g := &d.f.Segments[last]
	runs := g.Runs[:d.Kept[last].Runs]
	r, start := &runs[len(runs)-1], g.Base
	if r.Kind != Valid {
		return
	}
	if len(runs) > 1 {
		start = runs[len(runs)-2].To
	}
	start = max(start, r.BeforeLast)
	at := d.firstOtherEpoch(g.Base, start)
	// A flipped bit may also have closed a gap.
	isLoose := r.LastBase > start || r.EndsLegacy || d.f.HasGap
	if isLoose && !slices.Contains(d.BatchEnds, r.To) {
		at = min(at, start)
	}
	if d.Cases.match(trustEnd, &facts{hasUnconfirmed: at < Never}) != nil {
		d.Unconfirmed = at
	}
}

// firstOtherEpoch returns the first offset from base on at which the batches and the checkpoint
// have different epochs, or Never. The checkpoint may lack the latest epochs, so one of those
// counts only if it begins with the last batch.
func (d *decision) firstOtherEpoch(base, lastBatch Offset) Offset {
	stored, first := d.Checkpoint, Never
	if len(stored) > 0 {
		base = max(base, stored[0].Start)
	}
	for _, e := range slices.Concat(d.Epochs, stored) {
		at := e.Start
		isLater := d.Epochs.at(at) > stored.latest() && len(stored.before(at)) == len(stored)
		if base <= at && at < d.End.Offset && d.Epochs.at(at) != stored.at(at) &&
			(!isLater || at == lastBatch) {
			first = min(first, at)
		}
	}
	return first
}
