package quorum

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
)

// I10, the voters (KIP-853): a node counts the voters that the last record of its log names,
// committed or not, and no other. A leader changes one at a time, and not before the change before
// it and a record of its own epoch are committed; else two majorities without a voter in common
// could both commit (Ongaro, 2015).

// checkReportedVoters compares a node's voters with its log. What a snapshot or the operator who
// formatted the disk says is taken from the node.
func (c *Checker) checkReportedVoters(r *logmodel.Replica, e *event.Event) {
	ids, v := logmodel.ParseIDs(nil, e.Note), &r.Node.Voters
	check := c.ledger.Compare(judge.I10)
	if last := v.Last(); last != nil && last.Offset == e.Offset {
		if !slices.Equal(last.IDs, ids) {
			check.Fail("P4", c.Did(r.Node.ID, "reported its voters"),
				"node %d uses the voters %v, but its log has %v at %d", r.Node.ID, ids, last.IDs,
				last.Offset)
		}
		return
	}
	check = c.ledger.Compare(judge.I10)
	last := v.Last()
	if last == nil || c.hasSnapshot(r.Node.ID, e.Offset+1) {
		return
	}
	// A node keeps the offset of the snapshot that it has loaded, even if a later one replaces it.
	if e.Offset < last.Offset || e.Offset >= r.LogStart || !slices.Equal(last.IDs, ids) {
		check.Fail("P4", c.Did(r.Node.ID, "reported its voters"),
			"node %d uses the voters %v of %d, but its log has %v at %d", r.Node.ID, ids, e.Offset,
			last.IDs, last.Offset)
	}
}

// hasSnapshot reports whether a node has the snapshot of all below an offset.
func (c *Checker) hasSnapshot(node int32, end int64) bool {
	prefix := fmt.Sprintf("%s%020d-", c.Metadata.Dir, end)
	return slices.ContainsFunc(c.Inspector.Files(node, c.Metadata.TopicID, c.Metadata.Dir),
		func(name string) bool {
			return strings.HasPrefix(name, prefix)
		})
}

// checkVoters compares a node's voters with its log when it takes a new part.
func (c *Checker) checkVoters(r *logmodel.Replica) {
	last, counted := r.Node.Voters.Last(), c.Inspector.Voters(r.Node.ID)
	check := c.ledger.Compare(judge.I10)
	if last != nil && counted != nil && !slices.Equal(last.IDs, counted) {
		check.Fail("P4", c.Did(r.Node.ID, "changed its role"), "node %d uses the voters "+
			"%v, but its log has %v at %d", r.Node.ID, counted, last.IDs, last.Offset)
	}
}

// checkChange judges what a leader has just appended.
func (c *Checker) checkChange(r *logmodel.Replica, ids []int32) {
	before := r.Node.Voters.Last()
	cause := c.Did(r.Node.ID, "appended it")
	check := c.ledger.Compare(judge.I10)
	switch {
	case without(before.IDs, ids)+without(ids, before.IDs) > 1:
		check.Fail("P4", cause, "leader %d changes the voters from %v to %v at once", r.Node.ID,
			before.IDs, ids)
	case r.Node.Voters.CommittedIn != r.Epoch:
		check.Fail("P4", cause,
			"leader %d changes the voters from %v to %v before a record of its epoch %d is "+
				"committed",
			r.Node.ID, before.IDs, ids, r.Epoch)
	case before.Offset >= r.HighWatermark:
		check.Fail("P4", cause,
			"leader %d changes the voters from %v to %v before the change at %d is committed",
			r.Node.ID, before.IDs, ids, before.Offset)
	}
}

// without is how many of a are not in b.
func without(a, b []int32) (n int) {
	for _, id := range a {
		if !slices.Contains(b, id) {
			n++
		}
	}
	return n
}
