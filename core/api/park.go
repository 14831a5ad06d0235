package api

import "github.com/lockstep/lockstep/core/invariant"

// A request that the node cannot serve yet is parked on the waitList of the event that it needs.
// When it is woken, it checks its condition again, and may park again.

// waitList has the requests that wait for one event, in the order in which they parked.
type waitList []*parked

// parked is one wait of a request. It is zero after its end, so a second wake has no effect.
type parked struct {
	resume  func()
	blocked *conn // nil with blocksResponses

	outlivesClose bool // it is a write with acks=0
}

// blocking is what a parked request holds up on its connection.
type blocking bool

const (
	blocksRequests  blocking = true  // later requests are not dispatched, so none overtakes it
	blocksResponses blocking = false // later requests run, and only their responses wait
)

// park calls resume once: when the list is woken, or with blocksRequests at conn.wake. A request
// that is already running has no resume, and only blocks the others until its connection closes.
func (k *call) park(list *waitList, blocks blocking, resume func()) {
	invariant.Check(k.state == open, "a request was parked after its response")
	p := &parked{resume: resume, outlivesClose: !expectsResponse(k.req)}
	if blocks == blocksRequests {
		invariant.Check(k.conn.blocker == nil, "two parked requests block one connection")
		p.blocked, k.conn.blocker = k.conn, p
	}
	*list = append(*list, p)
}

// wake resumes the requests that are on the list now.
func (l *waitList) wake() {
	waiting := *l
	*l = nil
	for _, p := range waiting {
		p.wake()
	}
}

// wake resumes the request that blocks the connection, if any, before its event.
func (c *conn) wake() {
	if c.blocker != nil {
		c.blocker.wake()
	}
}

// wake resumes the request, and then dispatches those behind it until one blocks again.
func (p *parked) wake() {
	resume, c := p.resume, p.blocked
	*p = parked{}
	if c != nil {
		c.blocker = nil
	}
	if resume != nil {
		resume()
	}
	if c != nil {
		c.dispatchQueued()
	}
}

func (c *conn) isBlocked() bool {
	return c.blocker != nil || c.large != nil || c.isInDoubt && !c.closed
}

// awaitsResponse reports whether a connection without pipelining has a request under way.
func (c *conn) awaitsResponse() bool {
	return c.isSerial && !c.closed && len(c.waiting) > len(c.queued)
}

func (c *conn) dispatchQueued() {
	for !c.isBlocked() && !c.awaitsResponse() && len(c.queued) > 0 {
		k := c.queued[0]
		c.queued[0], c.queued = nil, c.queued[1:]
		k.dispatch()
	}
}
