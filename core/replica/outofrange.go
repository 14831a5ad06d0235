package replica

import "github.com/twmb/franz-go/pkg/kerr"

// OFFSET_OUT_OF_RANGE makes a consumer reset its position, and so skip or repeat records. A leader
// therefore returns it only after a witness has confirmed that it has no successor.
//
// Counter-example:
//  1. Leader A is cut off at offset 10. B is elected, and a group commits offset 20.
//  2. A new member with old metadata fetches offset 20 from A.
//  3. It resets its position to the log start, and processes all records again.

// confirmOutOfRange holds the response back like a read, if entry i needs a witness. Without one
// the consumer gets NOT_LEADER_OR_FOLLOWER, and looks for the leader.
func (op *delayedFetch) confirmOutOfRange(i int) {
	e := &op.params.Entries[i]
	p := op.m.byID.get(e.Partition)
	if op.params.isFollower() || op.params.IsRepair() || p == nil || !p.IsCoordinated() {
		return
	}
	if !p.IsLeader() {
		if e.CurrentLeaderEpoch == noEpoch { // the consumer may take this follower for the leader
			op.fail(i, kerr.NotLeaderForPartition)
		}
		return
	}
	waits := p.awaitRound(func(isConfirmed bool) {
		op.reading--
		if !isConfirmed {
			op.fail(i, kerr.NotLeaderForPartition)
		}
		op.maybeAnswer()
	})
	if waits {
		op.reading++
	}
}
