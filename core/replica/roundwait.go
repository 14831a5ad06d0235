package replica

import (
	"slices"
	"time"
)

// roundTimeout is how long a consumer's response waits for a witness.
const roundTimeout = time.Second

// roundWait is a response that waits until its round is confirmed.
type roundWait struct {
	p           *Partition
	leaderEpoch int32
	round       int64
	expiry      expiry
	done        func(isConfirmed bool)
}

// Confirm has a witness confirm that the leader has no successor. If it returns true, done gets the
// outcome within a second. It returns false if the leader is confirmed, or no witness exists.
func (p *Partition) Confirm(done func(isConfirmed bool)) (waits bool) {
	if p.m.barriers.areAbsent && p.IsUnderMinISR() {
		p.BeginRound()
		p.SeekWitness(p.m.loop.Now().Add(roundTimeout)) // the controller may have been upgraded
		return false
	}
	return p.awaitRound(done)
}

// awaitRound begins a round on the leader. It returns false if that is confirmed at once. Otherwise
// done runs in a later turn, within roundTimeout. If the controller is no witness, the leader
// relies on its own metadata after that time.
func (p *Partition) awaitRound(done func(isConfirmed bool)) (waits bool) {
	round := p.BeginRound()
	if p.IsConfirmed(round) {
		return false
	}
	w := &roundWait{p: p, leaderEpoch: p.leaderEpoch, round: round, done: done}
	w.expiry = expiry{pos: notWaiting, onExpire: func() { w.end(p.m.barriers.areAbsent) }}
	p.roundWaits = append(p.roundWaits, w)
	p.m.purgatory.add(&w.expiry, roundTimeout)
	p.SeekWitness(w.expiry.at)
	return true
}

// end calls back at the end of the turn, because the replica may be changing its state.
func (w *roundWait) end(isConfirmed bool) {
	p := w.p
	p.m.purgatory.remove(&w.expiry)
	p.roundWaits = slices.DeleteFunc(p.roundWaits, func(other *roundWait) bool { return other == w })
	p.m.loop.Defer(func() { w.done(isConfirmed) })
}

// endConfirmedWaits relies on the order of the waits, which is that of their rounds.
func (p *Partition) endConfirmedWaits() {
	for len(p.roundWaits) > 0 && p.IsConfirmed(p.roundWaits[0].round) {
		p.roundWaits[0].end(p.roundWaits[0].leaderEpoch == p.leaderEpoch)
	}
}

func (p *Partition) failRoundWaits() {
	for len(p.roundWaits) > 0 {
		p.roundWaits[0].end(false)
	}
}
