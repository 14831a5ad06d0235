package api

import (
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
)

// A client closes a connection whose response is overdue, and continues on a new one. A request of
// the old connection must not take effect after that:
//
//  1. A write of key=old waits behind a slow request.
//  2. The client disconnects, and writes key=new.
//  3. The slow request ends, and key=old is appended.
//
// So a waiting request begins at the moment of the close, or never. If the broker may have missed
// that moment, it is never: the client expected a response, and knows that it got none. Only a
// write with acks=0 is complete for its producer. It is kept, and appended as soon as possible.

const (
	// longPause is how long a connection must be unread before the broker doubts that it is open.
	longPause = time.Second
	// resetWait is the time that a closed socket gets to return a reset for a response.
	resetWait = 100 * time.Millisecond
)

var _ network.HangUpHandler = (*conn)(nil)

func expectsResponse(req *wire.Request) bool { return req.Produce == nil || req.Produce.Acks != 0 }

// HungUp implements network.HangUpHandler. The broker reads the rest at once, even if the client is
// throttled: the socket's buffer bounds it.
func (c *conn) HungUp(network.Conn) {
	c.isTooLate = true
	if c.closed || c.inLine {
		return
	}
	c.isDraining = true
	if c.abandon(); c.isDraining { // else one of its requests has closed it
		c.net.SetReading(true)
	}
}

// abandon ends all waits of a connection that takes no more responses.
func (c *conn) abandon() {
	c.closed = true
	c.receiveEarly()
	if b := c.blocker; b != nil && (!c.isLoaded() || !b.outlivesClose) {
		c.wake() // at the start, awaitsStart drops the requests
	}
	c.dispatchQueued()
	c.isTooLate = true
	for _, k := range c.waiting {
		if k.state == answered {
			k.releaseResponse()
			k.finish()
		}
	}
	c.waiting = nil
}

// dropIfTooLate ends a request that must not begin any more, and reports whether it did.
func (k *call) dropIfTooLate() bool {
	if k.conn == nil || !k.conn.isTooLate || !expectsResponse(k.req) {
		return false
	}
	k.disconnect()
	return true
}

// doubtAfterLongPause is called before a response leaves. A close cannot reach the broker while
// the socket's buffers are full, but a closed socket resets the connection when a response
// arrives. The next requests wait for that.
func (c *conn) doubtAfterLongPause() {
	loop := c.server.Env.Loop
	if !c.paused || loop.Now().Sub(c.pausedAt) < longPause {
		return
	}
	c.pausedAt, c.isInDoubt = loop.Now(), true
	c.mute(resetWait)
	loop.AfterFunc(resetWait, func() {
		c.isInDoubt = false
		c.dispatchQueued()
	})
}
