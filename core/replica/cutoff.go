package replica

import (
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// A leader that no follower reaches would drop them all from the ISR, and then reject every write
// with acks=all until the network heals. It resigns instead, while they are still in the ISR.
//
// The leader cannot tell whether it is cut off or its followers have failed. The controller hears
// both sides and decides. If it rejects the hand-over, the leader shrinks the ISR as Kafka's does.

// cutOffPatience is how long a leader repeats its resignation. The controller waits for the next
// metadata fetches of the followers, which come twice a second.
const cutOffPatience = time.Second

// audience is when each follower last sent this broker a Fetch request, for whatever partitions.
type audience struct {
	followers []lastFetch
	timer     scheduler.Timer
	isArmed   bool
}

type lastFetch struct {
	broker   int32
	at       scheduler.Instant
	isSilent bool // for replica.lag.time.max.ms, and the ISRs have been checked since
}

func (a *audience) find(broker int32) *lastFetch {
	for i := range a.followers {
		if a.followers[i].broker == broker {
			return &a.followers[i]
		}
	}
	return nil
}

func (m *Manager) noteFetchOf(broker int32) {
	a, latest := &m.audience, lastFetch{broker: broker, at: m.loop.Now()}
	if known := a.find(broker); known != nil {
		*known = latest
	} else if m.broker(broker) != nil {
		a.followers = append(a.followers, latest)
	}
	if !a.isArmed {
		m.armAudience(m.cfg.ReplicaLagTimeMax)
	}
}

func (m *Manager) armAudience(d time.Duration) {
	a := &m.audience
	if a.isArmed = true; a.timer == nil {
		a.timer = m.loop.AfterFunc(d+time.Millisecond, m.checkAudience)
	} else {
		a.timer.Reset(d + time.Millisecond)
	}
}

// checkAudience checks the ISRs as soon as a follower has been silent for the lag time. The
// periodic check may come half a lag time later.
func (m *Manager) checkAudience() {
	a, lag := &m.audience, m.cfg.ReplicaLagTimeMax
	if a.isArmed = false; m.stopped {
		return
	}
	next, hasNews := time.Duration(-1), false
	for i := range a.followers {
		f := &a.followers[i]
		switch left := lag - m.loop.Now().Sub(f.at); {
		case f.isSilent:
		case left < 0:
			f.isSilent, hasNews = true, true
		case next < 0 || left < next:
			next = left
		}
	}
	if next >= 0 {
		m.armAudience(next)
	}
	for i := 0; hasNews && i < len(m.partitions); i++ {
		if p := m.partitions[i]; p.IsLeader() {
			p.maybeShrinkISR()
		}
	}
}

// silenceOf is the time since a broker's last Fetch request.
func (m *Manager) silenceOf(broker int32) time.Duration {
	if f := m.audience.find(broker); f != nil {
		return m.loop.Now().Sub(f.at)
	}
	return m.loop.Now().Sub(never)
}

// isCutOff reports whether no follower reaches the leader, the ISR is about to fall below
// min.insync.replicas, and the followers are enough to commit without the leader.
//
// A follower that is merely slow keeps fetching; see keepalive.go. A silent one counts as lost also
// if the partition is idle, so that all partitions move at once.
func (p *Partition) isCutOff() bool {
	l, lag := p.lead, p.m.cfg.ReplicaLagTimeMax
	now, leo := p.m.loop.Now(), p.log.LogEndOffset()
	live, staying := 0, 1
	for i := range l.followers {
		f := &l.followers[i]
		silence := p.m.silenceOf(f.id)
		if silence <= lag/2 {
			return false
		}
		if p.isEligible(f.id, -1) {
			live++
		}
		p.creditIdle()
		isLost := !f.isCaughtUp(leo, now, lag) || silence > lag && now.Sub(f.lastCaughtUp) > lag
		if !isLost && contains(l.isr.committed, f.id) {
			staying++
		}
	}
	return staying < min(p.minISR, len(l.isr.committed)) && live >= p.minISR
}

// repeatsCutOff takes the controller's "not yet", and reports whether the leader should ask again.
// A leader that was only paused has heard from its followers by now.
func (p *Partition) repeatsCutOff(c *isrChange) bool {
	if c.handOver != CutOff.String() {
		return false
	}
	if c.repeatUntil == 0 {
		c.repeatUntil = p.m.loop.Now().Add(cutOffPatience)
	}
	return p.m.loop.Now() < c.repeatUntil && p.isCutOff()
}
