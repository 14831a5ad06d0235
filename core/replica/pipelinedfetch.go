package replica

import (
	"github.com/lockstep/lockstep/core/internal/fetchwindow"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
)

// A leader handles the fetch of a follower with a window in two halves; see package fetchwindow.
// NoteFetch takes its offsets when it arrives. A Fetch with IsPipelined later reads records from
// where the last response ended, and notes nothing: only a request shows that the follower lives.

// NoteFetch is Fetch without a response. The request may have waited for a read of the disk, during
// which its follower may have died.
func (m *Manager) NoteFetch(params FetchParams, arrivedAt scheduler.Instant) {
	invariant.Check(params.isFollower() && !params.IsPipelined, "replica: a fetch cannot be noted")
	op := m.newFetch(params, nil)
	op.notesOnly = true
	op.arrive(arrivedAt)
	op.recycle()
}

// Interrupt ends a fetch that waits for records, without a response, and reports whether it did.
func (f *SessionFetch) Interrupt() bool {
	op := f.op
	if !op.parked {
		return false
	}
	op.unpark()
	f.End()
	if op.done = nil; !op.woken { // else the manager's list still has it
		op.recycle()
	}
	return true
}

// readsFrom is the offset of the first record that the follower or consumer has not been sent.
func (e *FetchEntry) readsFrom() int64 { return max(e.Offset, e.sentUpTo) }

// Span returns what the response covers of entry i, given its result.
func (f *SessionFetch) Span(i int, r *wire.FetchPartition) fetchwindow.Span {
	e := &f.Entries[i]
	if r.RecordsLen == 0 {
		return fetchwindow.Span{From: e.readsFrom(), To: e.readsFrom()}
	}
	return fetchwindow.Span{From: e.readsFrom(), To: e.readUpTo}
}

// underWay is what a leader has sent of a partition, and the follower may not have got yet.
type underWay struct {
	upTo         int64
	coordination wire.Coordination
	// isSuspended: the last result has ended the stream of records. The follower will rewind the
	// partition or leave it out, and until then each response would repeat that result.
	isSuspended bool
}

// entryFor returns a member's entry as a fetch sees it.
func (x *member) entryFor(isPipelined bool) FetchEntry {
	e := x.entry
	e.sentUpTo = x.sent.upTo
	if c := x.sent.coordination; isPipelined && c.IsSet {
		e.Coordination.Removable, e.Coordination.Round = c.Removable, c.Round
	}
	return e
}

// noteSent takes the result of entry i of a pipelined fetch.
func (f *SessionFetch) noteSent(i int, r *wire.FetchPartition, isValid bool) {
	sent := &f.members[i].sent
	sent.upTo = f.Span(i, r).To
	sent.isSuspended = !isValid || f.Entries[i].Coordination.WantsProducers
	if r.Coordination.IsSet {
		sent.coordination = r.Coordination
	}
}
