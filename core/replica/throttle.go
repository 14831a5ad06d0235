package replica

import (
	"math"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/quota"
)

// Throttling (KIP-73): an operator who moves replicas limits what that takes of the network and the
// disks. Replicas that are in sync are never held back: clients wait for them, and the ISR would
// shrink. What they replicate counts all the same.

// ThrottleConfig is which replication is throttled, and how.
type ThrottleConfig struct {
	Replicas, LogDirs quota.Window // in which replication between brokers is counted, and copies from one log directory to another
	// Rates are the limits, in bytes per second. They are asked again whenever the configuration of brokers changes.
	Rates func() (leader, follower, logDirs int64)
	// IsThrottled reports whether the limits concern this broker's replica of a partition: when it leads, and when it follows. It is
	// asked again whenever the topic's configuration changes.
	IsThrottled func(event.Partition) (leading, following bool)
}

// Unthrottled holds nothing back.
func Unthrottled() ThrottleConfig {
	windows := quota.Window{Samples: 11, Length: time.Second} // Kafka's defaults
	return ThrottleConfig{
		Replicas: windows, LogDirs: windows,
		Rates:       func() (leader, follower, logDirs int64) { return math.MaxInt64, math.MaxInt64, math.MaxInt64 },
		IsThrottled: func(event.Partition) (leading, following bool) { return false, false },
	}
}

// throttles are what this broker has replicated lately, with the limits.
type throttles struct {
	leader, follower, logDirs *quota.Replication
	followerLimit             int64 // in bytes per second
}

func newThrottles(cfg ThrottleConfig) throttles {
	return throttles{
		leader: quota.NewReplication(cfg.Replicas), follower: quota.NewReplication(cfg.Replicas),
		logDirs: quota.NewReplication(cfg.LogDirs),
	}
}

func (t *throttles) configure(cfg ThrottleConfig) {
	leader, follower, logDirs := cfg.Rates()
	t.leader.SetLimit(leader)
	t.follower.SetLimit(follower)
	t.followerLimit = follower
	t.logDirs.SetLimit(logDirs)
}

// throttled is whether a partition's replication counts, and is held back when there was too much.
type throttled struct{ leading, following bool }

func (p *Partition) refreshThrottled() {
	p.throttled.leading, p.throttled.following = p.m.cfg.Throttle.IsThrottled(p.id)
}

// ThrottledRates are how many bytes a second of throttled replication this broker has sent, fetched, and copied between its log
// directories lately.
type ThrottledRates struct{ Leader, Follower, LogDirs int64 }

// ThrottledRates are those of the last windows.
func (m *Manager) ThrottledRates() ThrottledRates {
	now, t := m.loop.Now(), &m.throttles
	return ThrottledRates{t.leader.BytesPerSecond(now), t.follower.BytesPerSecond(now), t.logDirs.BytesPerSecond(now)}
}

// holdsBack reports whether the leader sends a follower no records for now.
func (p *Partition) holdsBack(f *follower) bool {
	return p.throttled.leading && !contains(p.lead.isr.committed, f.id) && p.m.throttles.leader.IsExceeded(p.m.loop.Now())
}

// holdBack leaves throttled partitions out of the next fetch if this broker has fetched too much of
// them. It looks at them again after a backoff. After the first such fetch it looks only at the
// partitions that have changed.
func (f *fetcher) holdBack() {
	m := f.m
	candidates := f.active
	if f.isThrottled {
		candidates = f.dirty
	}
	if f.isThrottled = m.throttles.follower.IsExceeded(m.loop.Now()); !f.isThrottled {
		return
	}
	for _, w := range candidates {
		if w.p.throttled.following && w.isFetching() && !w.isInSync() {
			w.p.emit(event.ReplicaThrottled, m.cfg.NodeID, w.p.log.LogEndOffset(), "follower")
			w.pause(heldBack, m.cfg.FetchBackoff)
			f.leave(w)
		}
	}
}

// singleFor is how long a fetcher takes no window after it has fetched under a low throttle.
const singleFor = time.Minute

// noteThrottled takes a partition of the next request. The leader does not know the follower's
// throttle, and fills a window at once. That must not exceed the throttle by more than a second.
func (f *fetcher) noteThrottled(w *following) {
	if w.p.throttled.following && f.m.throttles.followerLimit < int64(f.req.MaxBytes) && !w.isInSync() {
		f.singleUntil = f.m.loop.Now().Add(singleFor)
	}
}

func (f *fetcher) mustBeSingle() bool { return f.m.loop.Now() < f.singleUntil }

// isInSync reports whether the replica has all that is committed, as far as this broker knows. Kafka asks the leader's last answer alone; a
// leader that is new has given none, and would have to wait for a member of the ISR.
func (f *following) isInSync() bool {
	p := f.p
	return slices.Contains(p.reg.ISR, p.m.cfg.NodeID) || f.leaderHW != unknownOffset && p.log.NextOffset() >= f.leaderHW
}
