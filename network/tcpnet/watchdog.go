package tcpnet

import (
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/base/budget"
)

const (
	defaultStallTimeout = 2 * time.Second
	checksPerStall      = 8 // how often the watchdog looks within Options.StallTimeout
	// pausedChecks is for how many checks a connection that the handler has paused, for instance by
	// a quota, may keep memory that other connections wait for.
	pausedChecks = 5 * checksPerStall
)

// watchdog closes connections that hold memory without making progress, but only while other
// connections need that memory. It sleeps as long as no share is full.
type watchdog struct {
	net   *Net
	began time.Time
	wake  chan struct{} // of one
}

// now is the time since the network was made. It fits into an atomic.
func (w *watchdog) now() int64 { return int64(time.Since(w.began)) }

// deadline is when a connection that makes progress now counts as stalled.
func (w *watchdog) deadline() int64 { return w.now() + int64(w.net.opts.StallTimeout) }

// alert says that a share is full, or has a waiter.
func (w *watchdog) alert() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func (w *watchdog) run() {
	isShort := func(s *budget.Share) bool { return s.HasWaiters() || s.IsFull() }
	shares := w.net.opts.Budget.Shares()
	for {
		select {
		case <-w.wake:
		case <-w.net.ctx.Done():
			return
		}
		for w.net.pause(w.net.opts.StallTimeout/checksPerStall) && slices.ContainsFunc(shares, isShort) {
			w.check()
		}
	}
}

func (w *watchdog) check() {
	w.net.mu.Lock()
	conns := slices.Collect(maps.Keys(w.net.conns))
	w.net.mu.Unlock()
	now := w.now()
	for _, c := range conns {
		if share, why := c.stalledIn(now); share != nil {
			c.end(closing(share, why))
		}
	}
}

// stalledIn returns the share that is short of the memory that this connection holds without
// making progress; nil if there is none.
func (c *conn) stalledIn(now int64) (share *budget.Share, why string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.account.Load()
	if a == nil || c.ended {
		return nil, ""
	}
	const unread = "the client does not read its responses"
	isUnread := c.responses.charged > 0 && now > c.readDue.Load()
	if isUnread && a.responses.IsFull() {
		return a.responses, unread
	}
	due := c.sendDue.Load()
	for _, h := range []*budget.Holding{&a.received, &a.decoded} {
		switch {
		case !h.HasWaiters() || h.Held() == 0:
		case due != 0 && now > due:
			return h.Share, c.tooSlow()
		case isUnread && (c.responses.blocked || c.isUnread()):
			return h.Share, unread
		case c.paused:
			if c.pausedFor++; c.pausedFor > pausedChecks {
				return h.Share, "the connection is throttled or waits for replication while others wait"
			}
		}
	}
	return nil, ""
}

func (c *conn) tooSlow() string {
	if c.dialed {
		return "the leader sends its response too slowly while other responses wait"
	}
	return "the client sends its request too slowly while other requests wait"
}
