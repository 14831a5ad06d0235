package txn

import (
	"slices"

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
		if invariant.Costly {
			invariant.Check(is.has(was.partitions), "transactional id %q loses partitions", is.id)
		}
	case is.state != Ongoing && !is.state.isPrepared():
		invariant.Check(len(is.partitions) == 0,
			"transactional id %q is %s with partitions", is.id, is.state)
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
