package replica

import (
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
)

// A follower that waits for a response sends nothing, so it does not notice that the leader's
// machine or a firewall has forgotten the connection. Writes with acks=all wait for that follower.
// With Config.FetchSilence it gives up a fetch soon after the response was due, and connects again.
//
// A slow link or a slow disk of the leader looks the same. So each timeout doubles the time that
// the next fetch gets, up to replica.socket.timeout.ms, and prompt responses shorten it again.

// reconnectWait is the pause after a lost connection. wire.Peers adds its own, growing backoff.
const reconnectWait = 50 * time.Millisecond

// stall is what a fetcher remembers of the time that its fetches take.
type stall struct {
	patience  time.Duration // for the next response; 0 before the first fetch
	sentAt    scheduler.Instant
	hasFailed bool // the last fetch got no response
}

// StalledFetches counts the fetches of this broker's followers that timed out.
func (m *Manager) StalledFetches() int64 { return m.stalledFetches }

// beginWait returns the timeout of the fetch that leaves now.
func (f *fetcher) beginWait() time.Duration {
	cfg, s := &f.m.cfg, &f.stall
	if cfg.FetchSilence == 0 {
		return cfg.FetchTimeout
	}
	s.patience = min(max(s.patience, cfg.FetchWaitMax+cfg.FetchSilence/2), cfg.FetchTimeout)
	s.sentAt = f.m.loop.Now()
	return s.patience
}

// endWait takes the outcome of a fetch.
func (f *fetcher) endWait(err error) {
	s := &f.stall
	s.hasFailed = err != nil
	switch {
	case err == wire.ErrTimeout:
		f.m.stalledFetches++
		s.patience *= 2
	case err == nil && f.m.loop.Now().Sub(s.sentAt) < s.patience/2:
		s.patience -= s.patience / 8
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
	if f.m.cfg.FetchSilence == 0 || len(f.active) > 0 || !f.stall.hasFailed {
		return
	}
	f.lane.Abandon(f.addr)
	f.lane.ResetBackoff(f.addr)
	f.stall.hasFailed = false
}
