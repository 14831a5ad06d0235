package client

import (
	"errors"
	"slices"
)

// This file applies the faults of single connections and requests. Package serve decides which
// ones a fault hits, and its decisions are inputs. So a replay gives clients the same responses.

// liveHold is what waits on a connection between the inputs Hold and Release.
type liveHold struct {
	isOn      bool
	isLate    bool     // held requests are sent even if the client has hung up
	responses [][]byte // from the broker, in their order
	isClosed  bool     // by the broker, after those responses
	closedBy  error
	isHungUp  bool // the client has left, and late requests are still to be sent
}

// requestFault is what happens to one request. The zero value changes nothing.
type requestFault struct {
	response  []byte // in place of the broker's
	isApplied bool   // the broker gets the request although its response is replaced
	isLost    bool
}

// ErrResponseLost closes a connection on which a fault has dropped a broker's response.
var ErrResponseLost = errors.New("a fault has lost a response")

func (f *requestFault) isAnsweredHere() bool { return f.response != nil && !f.isApplied }

// due counts the queued requests before the first one that is still delayed.
func (c *liveConn) due() int {
	now := c.live.loop.Now()
	if n := slices.IndexFunc(c.queue, func(a *asked) bool { return a.since > now }); n >= 0 {
		return n
	}
	return len(c.queue)
}

// hasLateRequests reports whether the connection must outlive its client.
func (c *liveConn) hasLateRequests() bool {
	return c.due() < len(c.queue) || c.hold.isOn && c.hold.isLate && len(c.queue) > 0
}

func (c *liveConn) isListening() bool { return c.live.conns[c.id] == c && !c.hold.isHungUp }

// answerFailed responds to the failed requests whose predecessors have their responses.
func (c *liveConn) answerFailed() {
	for len(c.asked) > 0 && c.asked[0].fault.isAnsweredHere() && c.isListening() {
		a := c.asked[0]
		c.asked = c.asked[1:]
		c.answer(a, a.fault.response)
	}
}

// release ends a hold and all delays.
func (c *liveConn) release() {
	held := c.hold
	c.hold = liveHold{isHungUp: held.isHungUp}
	for _, frame := range held.responses {
		c.deliver(frame)
	}
	if held.isClosed {
		c.Closed(nil, held.closedBy)
	}
	for _, a := range c.queue {
		a.since = c.live.loop.Now()
	}
	c.sendQueue()
}
