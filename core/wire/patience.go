package wire

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// A node that waits for a response sends nothing, so it does not notice that the other machine or
// a firewall has forgotten the connection. A lane with patience gives a connection up when the next
// response is overdue, and its users send their requests again.
//
// A slow link or a slow peer looks the same. So each timeout doubles the patience for that address,
// and prompt responses shorten it again.

const (
	mostPatience = time.Minute                  // the timeouts of the requests are shorter
	neverCame    = time.Duration(math.MaxInt64) // the delay of a response that was given up
)

// LaneOptions say how soon a lane expects its responses.
type LaneOptions struct {
	// Patience is how long the next response may be overdue at first. With 0, a request waits for
	// its own timeout.
	Patience time.Duration
	// IsPrompt: the other node waits for no third one, and responds when a fetch's wait is over.
	// So a late response shows that this node or the link to it does not work.
	IsPrompt bool
	// Replicates: the responses have a leader's records, and count in the memory budget.
	Replicates bool
}

// SetOptions applies to the requests that are sent afterwards.
func (p *Peers) SetOptions(o LaneOptions) { p.options = o }

// AllowGivingUp says whether the lane may give up the connection to an address before a request's
// own timeout. It may by default.
func (p *Peers) AllowGivingUp(to network.Addr, may bool) { p.peer(to).mustWait = !may }

// SetWriting says whether this node is writing the records of earlier responses from an address. A
// full memory budget may then keep it from reading the next ones, so none of them is overdue.
func (p *Peers) SetWriting(to network.Addr, isWriting bool) {
	q := p.peer(to)
	q.isWriting = isWriting
	if isWriting {
		q.renewPolls()
		return
	}
	q.heardAt = q.now()
	q.applyPatience()
}

// pace is what a connection remembers of the times of its responses.
type pace struct {
	patience  time.Duration     // 0 until the first timeout
	heardAt   scheduler.Instant // the last response, or the end of the dial
	endedAt   scheduler.Instant // the last response or failure
	delay     time.Duration     // for how long that response was overdue, or neverCame
	lostAt    scheduler.Instant // when a response was due that never came; 0: one has come since
	mustWait  bool              // see AllowGivingUp
	isWriting bool              // see SetWriting
}

// waitOf returns for how long a request allows the other node to hold it.
func waitOf(req kmsg.Request) time.Duration {
	if fetch, ok := req.(*kmsg.FetchRequest); ok {
		return time.Duration(fetch.MaxWaitMillis) * time.Millisecond
	}
	return 0
}

// dueAt is when the response to the oldest request is due.
func (q *peer) dueAt() scheduler.Instant {
	if q.isWriting {
		return q.now().Add(q.calls[0].wait)
	}
	return max(q.calls[0].sentAt, q.heardAt).Add(q.calls[0].wait)
}

func (q *peer) mayGiveUp() bool { return q.p.options.Patience > 0 && !q.mustWait && !q.isWriting }

func (q *peer) currentPatience() time.Duration { return max(q.patience, q.p.options.Patience) }

// applyPatience shortens the timeout of a request that has become the oldest.
func (q *peer) applyPatience() {
	if q.mayGiveUp() && len(q.calls) > 0 {
		c := q.calls[0]
		c.deadline = min(c.deadline, q.dueAt().Add(q.currentPatience()))
		q.wake(c.deadline)
	}
}

// renewPolls runs after a response. A leader waits for records for one fetch after the other, so
// the timeout of each counts from the response before it.
func (q *peer) renewPolls() {
	for _, c := range q.calls {
		if q.p.options.Replicates && c.timeout > 0 {
			c.deadline = q.now().Add(c.timeout)
		}
	}
}

// noteConnected runs when a dial has succeeded. That ends an outage, but not one of timeouts: a
// link that loses large packets passes those of a dial.
func (q *peer) noteConnected() {
	q.heardAt = q.now()
	if q.failure != ErrTimeout {
		q.delay = 0
	}
}

// noteResponse runs before the oldest request is removed.
func (q *peer) noteResponse() {
	q.delay = q.now().Sub(q.dueAt())
	q.heardAt, q.endedAt = q.now(), q.now()
	if q.delay < q.patience/2 {
		q.patience -= q.patience / 8
	}
	if due := q.lostAt; due > 0 && q.p.options.IsPrompt {
		// The other node works, so a connection that stays silent was forgotten. Its requests may
		// take effect twice, which a mere stall of that node must not cause.
		q.p.e.Loop.AfterFunc(q.p.options.Patience, func() {
			q.closeSilent(due, func(other *peer) bool { return !other.mustWait })
		})
	}
	q.lostAt = 0
}

// noteFailure runs when requests end without a response.
func (q *peer) noteFailure() { q.endedAt, q.delay = q.now(), neverCame }

// losePatience runs when a connection is given up, before its requests fail. A firewall forgets all
// connections to an address at once, so the other lanes need not find that out one after the other.
func (q *peer) losePatience() {
	if !q.mayGiveUp() {
		return
	}
	q.patience, q.lostAt = min(2*q.currentPatience(), mostPatience), q.dueAt()
	q.closeSilent(q.lostAt, func(other *peer) bool { return len(other.calls) == 0 })
}

// closeSilent closes some connections of other lanes to this address that have had no response
// after an instant.
func (q *peer) closeSilent(since scheduler.Instant, mayClose func(*peer) bool) {
	for _, lane := range q.p.root.lanes {
		other := lane.byAddr[q.addr]
		if other != nil && other != q && other.isConnected() && other.heardAt <= since &&
			mayClose(other) {
			other.closeLater()
		}
	}
}

// closeLater is close for another lane's callback: the requests fail at the end of the turn.
func (q *peer) closeLater() {
	q.link.conn.Close()
	q.link = nil
	calls := q.takeCalls()
	q.p.e.Loop.Defer(func() {
		for _, c := range calls {
			c.finish(nil, ErrDisconnected)
		}
	})
}

func (q *peer) isConnected() bool { return q.link != nil && q.link.conn != nil }

// Overdue reports whether a request to an address is overdue by more than limit, or has ended so
// within that time. A request that has failed counts as overdue. isProof is true if that happened
// on a prompt lane. Otherwise the node at the address may only be waiting for another one.
func (p *Peers) Overdue(to network.Addr, limit time.Duration) (isOverdue, isProof bool) {
	for _, lane := range p.root.lanes {
		if q := lane.byAddr[to]; q != nil && q.isOverdue(limit) {
			isOverdue = true
			isProof = isProof || lane.options.IsPrompt
		}
	}
	return isOverdue, isProof
}

// isOverdue keeps to a late response until the next one comes, which may be as late.
func (q *peer) isOverdue(limit time.Duration) bool {
	if len(q.calls) == 0 {
		return q.delay > limit && q.now().Sub(q.endedAt) <= limit
	}
	isRetry := q.delay > limit && q.calls[0].sentAt.Sub(q.endedAt) <= limit
	return isRetry || q.now().Sub(q.dueAt()) > limit
}
