package tier

import (
	"slices"

	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
)

// repeater ends the open transactions of a leader's log whose outcomes the last remote segment has.
// It is a replica.MarkerRepeater. Every leader compares the two, because the leader that has
// resumed may have stopped before its markers were committed.
//
// An old table is safe: a finished segment that the log shares has true outcomes.
type repeater struct {
	t *partition
	// last is the last segment that the log was seen to share. A leader does not truncate, so it
	// stays valid when the log start passes it, and the view cannot compare it any more.
	last   span
	isDone bool // in this role; a synced table has no outcome that the log lacks
}

func (r *repeater) onRole(next role) {
	if r.isDone = false; !next.leads {
		r.last = span{}
	}
}

// RepeatMarkers implements replica.MarkerRepeater.
func (r *repeater) RepeatMarkers() {
	t := r.t
	if r.isDone || !t.role.leads || t.log().IsRebuilding() {
		return
	}
	v := t.currentView()
	if v != nil && len(v.chain) > 0 {
		r.last = v.chain[len(v.chain)-1]
	}
	if r.mayHaveSkippedMarker() {
		return
	}
	isDone := t.synced && v != nil
	for _, p := range r.openBelow(r.decidedEnd()) {
		if t.replica.RepeatMarker(p, !r.isAborted(p, v)) != nil {
			isDone = false
		}
	}
	r.isDone = isDone
}

// isAborted also asks the earlier segments of a view, which may be nil. The leader that copied the
// last one may have resumed without producer states, and then has not listed the transaction.
func (r *repeater) isAborted(p storage.ProducerState, v *view) bool {
	lists := func(s span) bool {
		return s.isWhole() && s.end > p.TxnFirstOffset &&
			slices.Contains(s.outcomes.aborted, p.ProducerID)
	}
	return lists(r.last) || v != nil && slices.ContainsFunc(v.spans, lists)
}

// MayLackMarker implements replica.MarkerRepeater. Until the table is synced, the leader suspects
// each open transaction that is only in the store: a leader copies no undecided record.
func (r *repeater) MayLackMarker(producerID int64) bool {
	t, log := r.t, r.t.log()
	if r.isDone || producerID < 0 || log.IsFull() { // a full log rejects the batch
		return false
	}
	if r.RepeatMarkers(); r.isDone || r.mayHaveSkippedMarker() {
		return false
	}
	isOwn := func(p storage.ProducerState) bool { return p.ProducerID == producerID }
	isRemote := func(p storage.ProducerState) bool {
		return isOwn(p) && hasBatchFrom(p, log.LogStartOffset())
	}
	if slices.ContainsFunc(r.openBelow(r.decidedEnd()), isOwn) {
		return true // the log has rejected the marker
	}
	isKnown, localStart := t.synced && t.remote() != nil, log.LocalStartOffset()
	return !isKnown && localStart > log.LogStartOffset() &&
		slices.ContainsFunc(r.openBelow(localStart), isRemote)
}

// decidedEnd returns the offset at which last has the outcomes of all open transactions, or 0.
func (r *repeater) decidedEnd() int64 {
	if r.last.segment == nil || !r.last.isWhole() || !r.last.outcomes.areKnown {
		return 0
	}
	return r.last.end
}

// mayHaveSkippedMarker reports whether a transaction may seem open because its marker is a corrupt
// batch before the end of last. The outcomes omit that transaction, which would pass for a commit.
// A replica uses such states if it is or was the only one: see Log.AcceptIncompleteProducers.
func (r *repeater) mayHaveSkippedMarker() bool {
	return r.t.log().LocalStartOffset() < r.decidedEnd() &&
		slices.Contains(r.t.replica.Impairments(), replica.CorruptLog)
}

// openBelow returns the producers with an open transaction that lies wholly before an offset. A
// later batch may belong to the producer's next transaction.
func (r *repeater) openBelow(end int64) []storage.ProducerState {
	log := r.t.log()
	if end == 0 || log.LastStableOffset() > max(end, log.LogStartOffset()) {
		return nil // without a copy of all producers
	}
	return slices.DeleteFunc(log.Producers(), func(p storage.ProducerState) bool {
		return p.TxnFirstOffset < 0 || p.TxnFirstOffset >= end || hasBatchFrom(p, end)
	})
}

func hasBatchFrom(p storage.ProducerState, offset int64) bool {
	isLater := func(b storage.ProducerBatch) bool { return b.LastOffset >= offset }
	return slices.ContainsFunc(p.Batches(), isLater)
}
