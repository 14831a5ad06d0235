package replica

import "math"

// A leader may have a successor without knowing it. To find out, it begins a round: it sends the
// round's number to its followers, and they repeat it in their next fetch. A clean election takes
// its leader from the ISR, and a replica that leads fetches no more.
//
// The arrival of any fetch would prove nothing: the follower may have sent it long before. Neither
// would a part of the ISR: a successor can commit with new replicas, or with a lower
// min.insync.replicas. If a follower is late, the controller is the witness (witness.go).

// BeginRound returns the number of a new round; 0 without coordination. Watcher.OnHighWatermark
// runs when HasLedThrough may have changed.
func (p *Partition) BeginRound() int64 {
	if !p.m.cfg.Coordination {
		return 0
	}
	p.lead.round++
	p.activateIdle()
	if p.log.NextOffset() == p.endForFollowers() { // else the end of the write wakes them
		p.followerFetches.wakeAll()
	}
	return p.lead.round
}

// HasLedThrough reports whether no cleanly elected successor led when a round began. Below
// min.insync.replicas that is unknown, because replicas outside the ISR are eligible then.
func (p *Partition) HasLedThrough(round int64) bool {
	if round == 0 || !p.IsLeader() {
		return round == 0
	}
	for i := range p.lead.followers {
		if f := &p.lead.followers[i]; f.inMaximalISR && f.owes(round) {
			return false
		}
	}
	return !p.IsUnderMinISR()
}

func (f *follower) owes(round int64) bool {
	return round > f.report.Round && (f.report.IsSet || !f.hasReported)
}

// dueFrom is the offset that a follower must reach to stay in the ISR. A round counts as a record.
// Otherwise a silent follower would stay in the ISR of an idle partition, and block the rounds that
// no controller confirms: Apache Kafka's does not.
func (l *leader) dueFrom(f *follower, leo int64) int64 {
	if f.owes(l.round) {
		return math.MaxInt64
	}
	return leo
}

// IsCoordinated reports whether the broker has replica.coordination.enable.
func (p *Partition) IsCoordinated() bool { return p.m.cfg.Coordination }

func (p *Partition) tellConfirmed() {
	p.endConfirmedWaits()
	if p.watcher != nil && p.lead.round > 0 {
		p.watcher.OnHighWatermark(p, p.log.HighWatermark())
	}
}
