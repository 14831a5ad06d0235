package tcpnet

import (
	"errors"
	"time"

	"github.com/lockstep/lockstep/network"
)

// watchAfter is how long the reader waits before the socket is watched. Most waits are shorter.
const watchAfter = 5 * time.Millisecond

// hangUpWatch notices that the peer closes the connection while the reader waits and cannot.
type hangUpWatch struct {
	timer *time.Timer   // starts the watching goroutine; nil before the first wait
	ended chan struct{} // that goroutine has left the socket
}

// beginWait is called by the reader before it waits for anything but the socket.
func (c *conn) beginWait() {
	c.socket.readerWaits.Store(true)
	w := &c.watch
	if w.timer != nil {
		w.timer.Reset(watchAfter)
		return
	}
	w.ended = make(chan struct{}, 1)
	w.timer = time.AfterFunc(watchAfter, func() {
		if awaitHangUp(c.sock) {
			c.net.loop.Post(c.reportHangUp)
		}
		w.ended <- struct{}{}
	})
}

// endWait gives the socket back to the reader.
func (c *conn) endWait() {
	c.socket.readerWaits.Store(false)
	if c.watch.timer.Stop() {
		return
	}
	c.sock.SetReadDeadline(time.Unix(1, 0))
	<-c.watch.ended
	c.sock.SetReadDeadline(time.Time{})
}

// noteHeldBack is for frames that cannot be delivered now: the reader may have seen the end after
// them. On the loop.
func (c *conn) noteHeldBack() {
	c.mu.Lock()
	err := c.readErr
	c.mu.Unlock()
	if errors.Is(err, network.ErrReset) {
		c.reportHangUp()
	}
}

// reportHangUp runs on the loop.
func (c *conn) reportHangUp() {
	if h, ok := c.handler.(network.HangUpHandler); ok && !c.hasHungUp && !c.closing && !c.gone {
		c.hasHungUp = true
		h.HungUp(c)
	}
}
