package replica

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// The active controller confirms the rounds that the followers do not (confirm.go). The broker
// requests a barrier, and applies the metadata up to its offset. If it then leads in the same
// epoch, it had no successor when it sent the request.

// witnessPause is the least time that the followers get for a round, and the least time between two
// requests. It limits the load on the controller; no confirmation rests on it.
const witnessPause = 50 * time.Millisecond

// witnessing is what a leader knows of the controller as its witness.
type witnessing struct {
	confirmed int64             // the last round that the controller has confirmed
	seen      int64             // the last round at the queue's previous flush
	until     scheduler.Instant // no response waits after that
}

// witnessQueue has one barrier under way at a time, for all partitions of the broker.
type witnessQueue struct {
	controllerQueue // of those whose last round may be unconfirmed
}

type askedRound struct {
	p           *Partition
	leaderEpoch int32
	round       int64
}

// SeekWitness lets the controller confirm the last round if the followers are late. The leader
// stops trying at the deadline.
func (p *Partition) SeekWitness(deadline scheduler.Instant) {
	q := &p.m.witness
	if q.stopped || p.IsConfirmed(p.lead.round) {
		return
	}
	p.lead.witness.until = max(p.lead.witness.until, deadline)
	q.queue(p)
	switch {
	case p.lacksWitness():
		q.schedule()
	case !q.scheduled && !q.inFlight:
		q.retryLater()
	}
}

// IsConfirmed is HasLedThrough with the controller as a second witness.
func (p *Partition) IsConfirmed(round int64) bool {
	return p.HasLedThrough(round) || p.IsLeader() && round <= p.lead.witness.confirmed
}

// lacksWitness reports whether the followers cannot confirm a round, or have had their time.
func (p *Partition) lacksWitness() bool {
	return p.IsUnderMinISR() || !p.HasLedThrough(p.lead.witness.seen)
}

func (q *witnessQueue) flush() {
	if !q.begin() {
		return
	}
	now := q.m.loop.Now()
	q.waiting = slices.DeleteFunc(q.waiting, func(p *Partition) bool {
		return !p.IsLeader() || p.IsConfirmed(p.lead.round) || p.lead.witness.until <= now
	})
	isNeeded := slices.ContainsFunc(q.waiting, (*Partition).lacksWitness)
	for _, p := range q.waiting {
		p.lead.witness.seen = p.lead.round
	}
	if isNeeded {
		q.request()
	} else if len(q.waiting) > 0 {
		q.retryLater()
	}
}

func (q *witnessQueue) request() {
	var asked []askedRound
	for _, p := range q.waiting {
		p.assert(!q.inFlight, "the broker requests two barriers at a time")
		asked = append(asked, askedRound{p, p.leaderEpoch, p.lead.round})
	}
	q.inFlight = true
	q.m.barriers.request(func(err error) {
		q.inFlight = false
		q.retryLater()
		if err == nil {
			confirm(asked)
		}
	})
}

func confirm(asked []askedRound) {
	for _, a := range asked {
		if p := a.p; p.IsLeader() && p.leaderEpoch == a.leaderEpoch && p.leadsInImage() {
			p.lead.witness.confirmed = a.round
			p.tellConfirmed()
		}
	}
}

// leadsInImage does not trust the replica's role, because the image changes before Apply runs.
func (p *Partition) leadsInImage() bool {
	reg := p.m.image.Partition(p.id)
	return reg != nil && reg.TopicID == p.topicID && reg.LeaderEpoch == p.leaderEpoch
}
