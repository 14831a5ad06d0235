package triage

import (
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/trace"
)

// weighReaction weighs the steps of the reaction that an availability checker found late or
// needless. They belong to no partition, so the other rules leave them out.
func (c *cone) weighReaction(e *trace.Entry) (int, string) {
	is := func(id judge.ID) bool { return c.violation.Checker == id.String() }
	switch e.Kind {
	case "raft-became":
		if is(judge.A2) || is(judge.A8) {
			return 55, "a node's role in the quorum"
		}
	case "member-joined", "member-left", "member-expired", "member-died", "rebalance-began",
		"group-stable", "coordinator-loaded":
		if is(judge.A6) || is(judge.A9) {
			return 73, "a change of a group"
		}
	case "transaction-began", "transaction-aborted", "transaction-completed":
		if is(judge.A7) {
			return 73, "a change of a transaction"
		}
	}
	return 0, ""
}
