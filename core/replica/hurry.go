package replica

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// A follower adds a partition only to its next fetch, which it sends after a response. If
// the leader's other partitions are idle, a newly elected leader thus commits nothing for up to
// replica.fetch.wait.max.ms. With fast fail-over it keeps followers' fetches short for a moment.

const (
	hurryFor  = 2 * time.Second // the followers learn of the election a little earlier or later
	hurryWait = 25 * time.Millisecond
)

// HurryFollowers ends the followers' waiting fetches if this broker has just been elected. Call it
// after Apply.
func (m *Manager) HurryFollowers(_ *metadata.Image, d *metadata.Delta) {
	if !m.cfg.FastFailover || m.stopped || !slices.ContainsFunc(d.Partitions, m.awaitsFollower) {
		return
	}
	m.hurryUntil = m.loop.Now().Add(hurryFor)
	for _, op := range m.parkedFollowers {
		op.wake(true)
	}
}

// awaitsFollower reports whether this broker leads a partition after an election, and an in-sync
// follower has not fetched it yet.
func (m *Manager) awaitsFollower(id event.Partition) bool {
	p := m.byID.get(id)
	return p != nil && p.IsLeader() && p.leaderEpoch > 0 &&
		slices.ContainsFunc(p.lead.followers, func(f follower) bool {
			return f.inMaximalISR && f.logEndOffset == unknownOffset
		})
}

// Hurried returns the parameters of a fetch with the wait that applies now.
func (m *Manager) Hurried(params FetchParams) FetchParams {
	if params.isFollower() && m.loop.Now() < m.hurryUntil {
		params.MaxWait = min(params.MaxWait, hurryWait)
	}
	return params
}
