package sharestate

import "github.com/lockstep/lockstep/core/invariant"

// checkChange asserts that replaying the record of a write has taken the state from was to is.
func checkChange(was, is *State, w *Write) {
	invariant.Check(is != nil && is.StateEpoch == was.StateEpoch, "a write changes the state epoch")
	invariant.Check(is.LeaderEpoch == w.LeaderEpoch && is.LeaderEpoch >= was.LeaderEpoch,
		"leader epoch %d after %d and a write in %d", is.LeaderEpoch, was.LeaderEpoch,
		w.LeaderEpoch)
	invariant.Check(is.Start == max(was.Start, w.Start),
		"start offset %d after %d and a write of %d", is.Start, was.Start, w.Start)
}

// checkOrder walks the batches. A snapshot of another implementation may have them in any order.
func checkOrder(was, is *State) {
	invariant.Check(is.isOrdered() || !was.isOrdered(),
		"batches %v after %v", is.Batches, was.Batches)
}

// isOrdered reports whether the batches are in order, without overlaps and not below the start.
func (s *State) isOrdered() bool {
	for i, b := range s.Batches {
		if b.First < s.Start || b.First > b.Last || i > 0 && b.First <= s.Batches[i-1].Last {
			return false
		}
	}
	return true
}

// checkPrunable asserts that no key's last snapshot is below an offset. It walks all states.
func (m *machine) checkPrunable(upTo int64) {
	for _, k := range m.keys() {
		invariant.Check(m.states[k].at >= upTo,
			"pruning up to offset %d deletes the snapshot at %d", upTo, m.states[k].at)
	}
}
