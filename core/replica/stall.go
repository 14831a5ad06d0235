package replica

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/wire"
)

// What a follower does about fetches without a response. With Config.FetchSilence its lane gives a
// fetch up soon after the response was due, and the follower connects again.

// reconnectWait is the pause after a lost connection. wire.Peers adds its own, growing backoff.
const reconnectWait = 50 * time.Millisecond

// StalledFetches counts the fetches of this broker's followers that timed out.
func (m *Manager) StalledFetches() int64 { return m.stalledFetches }

func (m *Manager) fetchLane() *wire.Peers {
	lane := m.peers.Lane("fetch")
	lane.SetOptions(wire.LaneOptions{
		Patience: m.cfg.FetchSilence / 2, IsPrompt: true, Replicates: true,
	})
	return lane
}

// noteOutcome takes the error of a fetch.
func (f *fetcher) noteOutcome(err error) {
	f.hasFailed = err != nil
	if err == wire.ErrTimeout {
		f.m.stalledFetches++
	}
}

// retryWait is the pause after a fetch that got no response.
func (f *fetcher) retryWait() time.Duration {
	if f.m.cfg.RetriesAtOnce {
		return min(reconnectWait, f.m.cfg.FetchBackoff)
	}
	return f.m.cfg.FetchBackoff
}

// forgetOutage runs before a partition is added. If the broker was unreachable when it last led
// anything, it has since been elected, and the backoffs of that time would only delay its commits.
// One of them is the operating system's, between the packets of a connection attempt.
func (f *fetcher) forgetOutage() {
	if f.m.cfg.FetchSilence == 0 || len(f.active) > 0 || !f.hasFailed {
		return
	}
	f.lane.Abandon(f.addr)
	f.lane.ResetBackoff(f.addr)
	f.hasFailed = false
}

// markStalled tells the leader in the next fetch whether this broker's link is stalled.
func (f *fetcher) markStalled() {
	if isStalled := f.m.cfg.IsLinkStalled; isStalled != nil && isStalled(f.leader) {
		handover.SetStalledFetch(&f.req)
	}
}

// mayJoin reports whether the leader may add a follower to the ISR, and wait for it meanwhile. A
// follower with a stalled link joins only an ISR that cannot commit without it.
//
// Counter-example: B gets no large packets, and leaves the ISR. Its small fetch of an idle
// partition shows that it is caught up. B joins, and the next large write waits for it again.
func (p *Partition) mayJoin(f *follower) bool {
	isNeeded := len(p.lead.isr.committed) < p.minISR
	return p.isEligible(f.id, f.brokerEpoch) && (!f.isStalled || isNeeded)
}

// noteStalled takes the mark of a follower's fetch.
func (p *Partition) noteStalled(f *follower, isStalled bool) {
	if isStalled = isStalled && p.m.cfg.CutOffHandOver; f.isStalled != isStalled {
		f.isStalled = isStalled
		f.eligible = p.mayJoin(f)
		p.maybeAdvanceHighWatermark()
	}
}

// SetCutOff follows the controller's decision about a broker that explains the stalled links.
func (m *Manager) SetCutOff(is bool) { m.setImpaired(CutOff, is) }

// SetKept sets the partitions that a broker without metadata still leads. Its other leaders reject
// requests. Nil: the broker gets the metadata.
func (m *Manager) SetKept(kept *handover.Kept) {
	m.kept = kept
	m.setImpaired(MissesMoves, kept != nil)
	if kept != nil {
		m.failTurnedAway()
	}
}

// IsCatchingUp reports whether this broker follows a leader in a partition whose ISR it is not in.
func (m *Manager) IsCatchingUp(leader int32) bool {
	isOutside := func(w *following) bool { return !slices.Contains(w.p.reg.ISR, m.cfg.NodeID) }
	return slices.ContainsFunc(m.fetchers, func(f *fetcher) bool {
		return f.leader == leader && slices.ContainsFunc(f.active, isOutside)
	})
}
