package sharestate

import "slices"

// Delivery is what has become of a record, by Kafka's numbers.
type Delivery int8

// What a record may be. Acquired ones are never in a state that is kept: with their leader the
// locks are gone.
const (
	Available    Delivery = 0
	Acquired     Delivery = 1
	Acknowledged Delivery = 2
	Archiving    Delivery = 3 // given up, and its dead letter may not be written yet (KIP-1191)
	Archived     Delivery = 4
)

// Batch is offsets of which the same is known.
type Batch struct {
	First, Last int64
	Delivery    Delivery
	Count       int16 // how often they were delivered
}

// State is what is kept of a key.
type State struct {
	SnapshotEpoch int32
	StateEpoch    int32 // rises when an administrator begins anew
	LeaderEpoch   int32
	Start         int64 // the share-partition's start offset; -1: not known yet
	Complete      int32 // offsets from Start on that need no delivery any more; -1: not said
	Batches       []Batch
	created       int64 // ms
	written       int64 // ms; later than created if it is a snapshot of what had long not changed
	at            int64 // offset of the snapshot's record
	end           int64 // offset after its last record
	updates       int   // records since the last snapshot
}

// Write is a change that a leader asks for.
type Write struct {
	StateEpoch, LeaderEpoch int32
	Start                   int64 // -1: unchanged
	Complete                int32
	Batches                 []Batch
}

// with is the state after a change.
func (s *State) with(w *Write) *State {
	u := *s
	switch {
	case w.Start > s.Start:
		u.Start, u.Complete = w.Start, w.Complete
	case w.Start == s.Start:
		u.Complete = max(s.Complete, w.Complete)
	}
	u.Batches = Merge(s.Batches, w.Batches, u.Start)
	return &u
}

// withoutRegressions returns a leader's batches, with what is stored in the place of each part
// that would make a finished record deliverable again or lower a delivery count.
//
// Counter-example: a write that acknowledges offset 10 is committed, but its response is lost. The
// leader takes the record for acquired again, and writes that it is available when the lock ends.
// A write that was sent twice may also arrive after a later one. Either way the next leader would
// deliver a record that the group has finished.
func (s *State) withoutRegressions(batches []Batch) []Batch {
	batches = Merge(nil, batches, 0)
	var kept []Batch
	stored := flattened(s.Batches)
	for _, b := range batches {
		for len(stored) > 0 && stored[0].Last < b.First {
			stored = stored[1:]
		}
		for _, old := range stored {
			if old.First > b.Last {
				break
			}
			old.First, old.Last = max(old.First, b.First), min(old.Last, b.Last)
			if old.First <= old.Last && !b.isFinished() && (old.isFinished() || old.Count > b.Count) {
				kept = append(kept, old)
			}
		}
	}
	return Merge(batches, kept, 0)
}

func (b Batch) isFinished() bool { return b.Delivery == Acknowledged || b.Delivery == Archived }

// Merge lays newer batches over older ones. What lies below start goes, and neighbours of which the
// same is known become one. The result is in order and has no overlaps.
func Merge(older, newer []Batch, start int64) []Batch {
	merged := overlay(flattened(older), flattened(newer))
	result := merged[:0]
	for _, b := range merged {
		b.First = max(b.First, start)
		if b.First > b.Last {
			continue
		}
		if n := len(result); n > 0 && result[n-1].continues(b) {
			result[n-1].Last = b.Last
			continue
		}
		result = append(result, b)
	}
	return result
}

func (b Batch) continues(next Batch) bool {
	return b.Last+1 == next.First && b.Delivery == next.Delivery && b.Count == next.Count
}

// flattened returns batches in order and without overlaps; a later batch covers earlier ones. A
// request may have any numbers. The result may be the argument.
func flattened(all []Batch) []Batch {
	isFlat := true
	for i, b := range all {
		isFlat = isFlat && b.First <= b.Last && (i == 0 || all[i-1].Last < b.First)
	}
	switch {
	case isFlat:
		return all
	case len(all) == 1:
		return nil
	}
	return overlay(flattened(all[:len(all)/2]), flattened(all[len(all)/2:]))
}

// overlay returns upper and the parts of lower that it does not cover. Both are flat.
func overlay(lower, upper []Batch) []Batch {
	all := slices.Grow([]Batch(nil), len(lower)+len(upper))
	for _, x := range lower {
		isCovered := false
		for !isCovered && len(upper) > 0 && upper[0].First <= x.Last {
			b := upper[0]
			if x.First < b.First {
				all = append(all, Batch{x.First, b.First - 1, x.Delivery, x.Count})
			}
			if isCovered = b.Last >= x.Last; !isCovered { // otherwise b may cover the next one too
				all, upper, x.First = append(all, b), upper[1:], max(x.First, b.Last+1)
			}
		}
		if !isCovered {
			all = append(all, x)
		}
	}
	return append(all, upper...)
}
