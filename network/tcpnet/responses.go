package tcpnet

import "fmt"

// responseUnit is the step in which unsent responses are charged. A connection with less than one
// unit, which is the usual case, does not touch the share.
const responseUnit = 16 << 10

// responses is the memory of a connection's unsent responses. It is guarded by conn.mu.
type responses struct {
	sent    int   // given to Send and not written yet
	held    int   // by the handler: see HoldResponse
	charged int64 // to the account
	blocked bool  // deliver has stopped, and must be posted when the peer has read
	over    bool  // the connection has finished and holds nothing
}

// HoldResponse implements network.Budgeted.
func (c *conn) HoldResponse(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.responses.held += n
	if err := c.chargeResponse(n); err != nil {
		c.endLocked(err)
	}
}

// chargeResponse counts a new response of n bytes, which is in c.responses already. After an error
// the caller must end the connection. On the loop; holds mu.
func (c *conn) chargeResponse(n int) (err error) {
	a := c.account.Load()
	if a == nil || a.responses == nil {
		return nil
	}
	if n > responseUnit && !c.ended && !a.responses.Admits(int64(n)) {
		c.closing = true
		err = closing(a.responses, fmt.Sprintf("dropped a response of %d bytes", n))
	}
	c.recharge(a)
	c.mayBeBlocked = c.mustReadFirst(a)
	return err
}

// dischargeResponses is for n bytes that were written or dropped. Holds mu.
func (c *conn) dischargeResponses(n int) {
	c.responses.sent -= n
	c.socket.hasSent.Store(true)
	a := c.account.Load()
	if a == nil || a.responses == nil {
		return
	}
	c.recharge(a)
	if c.responses.blocked && !c.mustReadFirst(a) {
		c.responses.blocked = false
		c.net.loop.Post(c.deliverFn)
	}
}

// recharge brings the account up to date. Holds mu.
func (c *conn) recharge(a *account) {
	r := &c.responses
	want := int64(r.sent+r.held) &^ (responseUnit - 1)
	if r.over {
		want = 0
	}
	if want == r.charged {
		return
	}
	if r.charged == 0 {
		c.readDue.Store(c.net.watchdog.deadline())
	}
	a.responses.Add(want - r.charged)
	if r.charged = want; a.responses.IsFull() {
		c.net.watchdog.alert()
	}
}

// mustReadFirst reports whether the peer must read responses before its next request is served.
// Stopping the reader is not enough: each request that it has read already may be tiny and have
// a response of megabytes. Holds mu.
func (c *conn) mustReadFirst(a *account) bool {
	r := &c.responses
	return r.charged > 0 && (r.sent+r.held > maxUnsent || a.responses.IsFull())
}

// isBlocked is mustReadFirst for deliver, which it has posted again later. On the loop.
func (c *conn) isBlocked() bool {
	if !c.mayBeBlocked {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mayBeBlocked = c.mustReadFirst(c.account.Load())
	c.responses.blocked = c.mayBeBlocked
	return c.mayBeBlocked
}
