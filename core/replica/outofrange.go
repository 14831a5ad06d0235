package replica

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// OFFSET_OUT_OF_RANGE makes a consumer reset its position, and so skip or repeat records. A leader
// therefore returns it only after a witness has confirmed that it has no successor.
//
// Counter-example:
//  1. Leader A is cut off at offset 10. B is elected, and a group commits offset 20.
//  2. A new member with old metadata fetches offset 20 from A.
//  3. It resets its position to the log start, and processes all records again.

// rangeTimeout is how long such a response waits for a witness. The consumer then gets
// NOT_LEADER_OR_FOLLOWER, and looks for the leader.
const rangeTimeout = time.Second

// rangeWait is an entry of a fetch whose offset is out of range, until its round is confirmed.
type rangeWait struct {
	op          *delayedFetch
	entry       int
	p           *Partition
	leaderEpoch int32
	round       int64
	expiry      expiry
}

// confirmOutOfRange holds the response back like a read, if entry i needs a witness.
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
	round := p.BeginRound()
	if p.IsConfirmed(round) {
		return
	}
	w := &rangeWait{op: op, entry: i, p: p, leaderEpoch: p.leaderEpoch, round: round}
	w.expiry = expiry{pos: notWaiting, onExpire: func() { w.end(op.m.barriers.areAbsent) }}
	op.reading++
	p.rangeWaits = append(p.rangeWaits, w)
	op.m.purgatory.add(&w.expiry, rangeTimeout)
	p.SeekWitness(w.expiry.at)
}

// end lets the response go at the end of the turn, because the replica may be changing its state.
func (w *rangeWait) end(isConfirmed bool) {
	op, p := w.op, w.p
	op.m.purgatory.remove(&w.expiry)
	p.rangeWaits = slices.DeleteFunc(p.rangeWaits, func(other *rangeWait) bool { return other == w })
	op.m.loop.Defer(func() {
		op.reading--
		if !isConfirmed {
			op.fail(w.entry, kerr.NotLeaderForPartition)
		}
		op.maybeAnswer()
	})
}

// endConfirmedRanges relies on the order of the waits, which is that of their rounds.
func (p *Partition) endConfirmedRanges() {
	for len(p.rangeWaits) > 0 && p.IsConfirmed(p.rangeWaits[0].round) {
		p.rangeWaits[0].end(p.rangeWaits[0].leaderEpoch == p.leaderEpoch)
	}
}

func (p *Partition) failRangeWaits() {
	for len(p.rangeWaits) > 0 {
		p.rangeWaits[0].end(false)
	}
}
