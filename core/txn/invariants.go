package txn

import (
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
)

// successors are the states that the coordinator may write after each state. An abort without a
// transaction is of version 2; an abort after a decision renounces the producer id.
var successors = [...][]State{
	Empty:          {Empty, Ongoing, PrepareAbort},
	Ongoing:        {Ongoing, PrepareCommit, PrepareAbort},
	PrepareCommit:  {CompleteCommit, PrepareAbort},
	PrepareAbort:   {CompleteAbort, PrepareAbort},
	CompleteCommit: {Empty, Ongoing, PrepareAbort},
	CompleteAbort:  {Empty, Ongoing, PrepareAbort},
}

// checkChange asserts what holds for every change that the coordinator decides, whatever the log
// had for was. was is nil for a new transactional id.
func checkChange(was, is *transaction) {
	if was == nil {
		invariant.Check(is.state == Empty, "transactional id %q begins as %s", is.id, is.state)
		return
	}
	invariant.Check(slices.Contains(successors[was.state], is.state),
		"transactional id %q: %s after %s", is.id, is.state, was.state)

	old, now := was.producer, is.producer
	rotates := now.Epoch == 0 && (isLast(old.Epoch) || was.nextID >= 0)
	invariant.Check(rotates || now.ID == old.ID && now.Epoch >= old.Epoch,
		"transactional id %q: producer %v after %v", is.id, now, old)

	switch {
	case was.state == Ongoing:
		invariant.Check(is.startedMs == was.startedMs,
			"transactional id %q: its timeout restarts", is.id)
	case is.state != Ongoing && !is.state.isPrepared():
		invariant.Check(len(is.partitions) == 0,
			"transactional id %q is %s with partitions", is.id, is.state)
	}
}

// checkWrite runs before the coordinator writes the state that follows was.
func (m *machine) checkWrite(was, is *transaction) {
	checkChange(was, is)
	if m.coordinator.env.Buggify.Costly() {
		m.checkEndings()
		is.assert(was == nil || was.state != Ongoing || is.has(was.partitions), "it loses partitions")
	}
	switch {
	case was == nil:
	case was.state.isPrepared() && is.state.isPrepared():
		is.assert(is.producer.Epoch == math.MaxInt16, "a decision changes, and the producer id stays")
	case was.state.isPrepared():
		e := m.endings[is.id]
		is.assert(e != nil && len(e.waiting)+len(e.ahead) == 0, "it completes without all markers")
	case is.state.isPrepared() && (is.version >= 2 || is.abortReason != event.ReasonRequested):
		is.assert(is.producer.Epoch > was.producer.Epoch || was.producer.Epoch == math.MaxInt16,
			"its markers do not fence the producer's epoch")
	}
}

// checkDecided runs before the first marker of a decision leaves.
func (m *machine) checkDecided(t *transaction) {
	stored := m.get(t.id)
	t.assert(stored != nil && stored.state == t.state && stored.producer == t.producer,
		"its markers contradict the transaction log")
	if s, ok := m.log.(*coordinator.Shard); ok {
		t.assert(m.endOf(stored) <= s.HighWatermark(), "its markers precede the commit of the decision")
	}
}

// checkUnused runs before the tombstones of transactional ids are written.
func (m *machine) checkUnused(all []*transaction) {
	for _, t := range all {
		t.assert(m.get(t.id) == t, "it expires by an outdated state")
		isOpen := t.state == Ongoing || t.state.isPrepared() || m.endings[t.id] != nil
		t.assert(!isOpen, "it expires within a transaction")
	}
}

// assert stops the broker unless ok. The text is a constant, so a call allocates nothing.
func (t *transaction) assert(ok bool, broken string) {
	if !ok {
		invariant.Check(false, "transactional id %q (%s, %v): %s", t.id, t.state, t.producer, broken)
	}
}

// checkReplayed asserts that the replay of a state's record gives that state: the next coordinator
// has only the record. Before transaction.version 1 a record has no tagged fields.
func checkReplayed(written, replayed *transaction, transactionVersion int16) {
	w, r := written, replayed
	same := w.producer == r.producer && w.state == r.state && w.timeoutMs == r.timeoutMs &&
		w.updatedMs == r.updatedMs && w.startedMs == r.startedMs &&
		slices.Equal(w.partitions, r.partitions)
	if transactionVersion >= 1 {
		same = same && w.previousID == r.previousID && w.nextID == r.nextID && w.version == r.version
	}
	if !same {
		invariant.Check(false, "transactional id %q: the record of %+v replays as %+v", w.id, *w, *r)
	}
}

// checkEndings asserts that markers are under way only for decisions that are the current state.
func (m *machine) checkEndings() {
	for id, e := range m.endings { // order: all are checked
		t := m.get(id)
		invariant.Check(t != nil && t.state == e.t.state && t.producer == e.t.producer,
			"markers are under way for a decision that is not the state of its transactional id")
	}
}
