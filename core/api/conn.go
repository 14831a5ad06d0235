package api

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
)

// conn is a client's connection. Requests are taken up as they arrive and answered in their order,
// whatever finishes first. Without pipelining, each waits for the response to the previous one.
type conn struct {
	server         *Server
	net            network.Conn
	listener       string // name: clients are told of the addresses of the listener they came in on
	controllerSide bool
	isSerial       bool // socket.request.pipelining.enable is false
	arrivedOn      *listener
	from           *address          // once it was let in
	client         client            // who its requests come from
	inLine         bool              // it waits to be served: see admission
	served         bool              // it counts among those that are
	early          []earlyRequest    // came while it was in line
	waiting        []*call           // in request order; the first may be unanswered
	stalled        bool              // it has too many bytes in flight
	bytesInFlight  int               // of requests that wait for their answer
	mutedUntil     scheduler.Instant // a quota is used up
	paused         bool              // what SetReading was told
	pausedAt       scheduler.Instant // see doubtAfterLongPause
	isInDoubt      bool              // likewise
	closed         bool              // by either side
	isDraining     bool              // closed by the client, whose acks=0 writes are still read
	isTooLate      bool              // see dropIfTooLate
	blocker        *parked           // see blocksRequests; nil: none
	large          *call             // blocks requests like a blocker; see beginLarge
	queued         []*call           // the end of waiting that is not dispatched yet
	pipeline       *fetchPipeline    // nil: no follower with a window has used the connection
	pins           connPins
	login          login
	offsets        addedOffsets
	committer      committer
	lastUsed       scheduler.Instant
	asked          bool // a whole request came
	index          int  // in server.conns

	hasRejectedProducer bool   // see admitProducer
	firstClientID       string // for the log

	// What the client said of itself in ApiVersions.
	softwareName, softwareVersion string

	budget     network.Budgeted // nil: the network has no memory budget
	class      network.Class
	classified bool // class is final
	hasNodeID  bool // see classify
	mustBeNode bool // see hasPlaceForBroker
}

// Receive implements network.Handler.
func (c *conn) Receive(_ network.Conn, msg any, f *network.Frame) {
	req := msg.(*wire.Request)
	if c.closed && (!c.isDraining || expectsResponse(req)) {
		f.Release()
		return
	}
	if c.inLine {
		c.early = append(c.early, earlyRequest{req, f})
		return
	}
	if !c.asked {
		c.firstClientID = shortened(string(req.ClientID))
		if err := c.identify(); err != nil {
			c.arrivedOn.failedAuth++
			c.complain(err.Error())
			f.Release()
			c.close()
			return
		}
	}
	c.asked, c.lastUsed = true, c.server.Env.Loop.Now()
	k := c.server.newCall(req)
	k.conn, k.frame, k.bytes, k.listener, k.controllerSide = c, f, len(f.Bytes), c.listener, c.controllerSide
	k.client, k.came, k.cameAtStart = &c.client, c.lastUsed, !c.isLoaded()
	if !c.closed {
		c.waiting = append(c.waiting, k)
	}
	k.classify()
	c.server.admit(k)
	if x := c.server.Env.Buggify; x.Fires(buggify.Mute) {
		c.mute(x.Delay(buggify.Mute, 200*time.Millisecond))
	}
	if c.hasTooManyCalls() {
		c.updateReading()
	}
	if c.isBlocked() || c.isSerial && len(c.waiting) > 1 {
		c.queued = append(c.queued, k)
		return
	}
	k.dispatch()
}

// earlyRequest is one that was on its way already when its connection was told to wait.
type earlyRequest struct {
	req   *wire.Request
	frame *network.Frame
}

// receiveEarly takes up what came while the connection was in line, or gives it back if that is closed.
func (c *conn) receiveEarly() {
	early := c.early
	c.early = nil
	for _, e := range early {
		c.Receive(c.net, e.req, e.frame)
	}
}

// Closed implements network.Handler. What is still being worked on ends in call.answer.
func (c *conn) Closed(_ network.Conn, err error) {
	c.isDraining = false
	c.isTooLate = c.isTooLate || c.paused // the client may have closed it long ago
	c.abandon()
	c.server.remove(c)
	c.server.admission.leave(c)
	c.server.sessions.closed(c)
	if c.controllerSide && c.server.Controller != nil && !c.server.closing {
		c.server.Controller.OnConnectionClosed(c)
	}
	if c.server.Shares != nil {
		c.server.Shares.Close(c)
	}
	if errors.Is(err, network.ErrClosed) || errors.Is(err, network.ErrReset) {
		return
	}
	if unreadable := (*network.RegionError)(nil); errors.As(err, &unreadable) {
		if c.server.Replicas != nil { // the quorum's leader checks its log when a fetch is repeated
			c.server.Replicas.OnRegionError(unreadable)
		}
		return
	}
	if isAuthenticationFailure(err) {
		c.arrivedOn.failedAuth++
	}
	if errors.Is(err, network.ErrMemory) {
		c.complain(fmt.Sprintf("%v; the client id is %.100q, of %.249q",
			err, c.firstClientID, c.client.principal))
		return
	}
	if why := misunderstood(err); why != "" {
		c.complain(why)
		return
	}
	c.server.badRequest(string(c.net.Remote()) + ": " + err.Error())
}

// misunderstood says what a client speaks that does not speak what its port does; empty if the error is another.
func misunderstood(err error) string {
	var size *network.FrameSizeError
	var handshake *network.HandshakeError
	switch {
	case errors.As(err, &size):
		if foreign := wire.Foreign(size.Prefix); foreign != "" {
			return foreign + " arrived on a Kafka port without TLS"
		}
	case errors.As(err, &handshake) && handshake.NotTLS:
		foreign := wire.Foreign(handshake.Prefix)
		if foreign == "" {
			foreign = "a client without TLS"
		}
		return foreign + " arrived on a port with TLS"
	case errors.As(err, &handshake):
		return err.Error()
	case errors.Is(err, wire.ErrTooEarly), errors.Is(err, wire.ErrUnsupported):
		return err.Error()
	}
	return ""
}

// mute does not read for a time.
func (c *conn) mute(d time.Duration) {
	until := c.server.Env.Loop.Now().Add(d)
	if until <= c.mutedUntil {
		return
	}
	c.mutedUntil = until
	c.updateReading()
	c.server.Env.Loop.AfterFunc(d, c.updateReading)
}

func (c *conn) isMuted() bool { return c.server.Env.Loop.Now() < c.mutedUntil }

// closeIfIdle closes the connection d from now if nothing is asked meanwhile.
func (c *conn) closeIfIdle(d time.Duration) {
	used := c.lastUsed
	c.server.Env.Loop.AfterFunc(d, func() {
		if len(c.waiting) == 0 && c.lastUsed == used {
			c.close()
		}
	})
}

func (c *conn) hasTooManyCalls() bool { return len(c.waiting) >= c.server.callsPerConn() }

func (s *Server) callsPerConn() int {
	return s.Env.Buggify.Threshold("api/calls-per-conn", maxCallsPerConn)
}

func (c *conn) updateReading() {
	pause := c.inLine || c.stalled || c.isMuted() || c.hasTooManyCalls()
	if pause != c.paused && !c.closed {
		c.paused, c.pausedAt = pause, c.server.Env.Loop.Now()
		c.net.SetReading(!pause)
	}
}

// flush sends the answers that are next in order.
func (c *conn) flush() {
	sent := 0
	for sent < len(c.waiting) && c.waiting[sent].state != open {
		k := c.waiting[sent]
		sent++
		c.send(k)
	}
	if sent == 0 {
		return
	}
	n := len(c.waiting) - sent
	if n <= sent { // a copy for each response would be quadratic in the length of a pipeline
		copy(c.waiting, c.waiting[sent:])
		clear(c.waiting[n:])
		c.waiting = c.waiting[:n]
	} else {
		clear(c.waiting[:sent])
		c.waiting = c.waiting[sent:]
	}
	c.lastUsed = c.server.Env.Loop.Now()
	c.updateReading()
	if c.isSerial && len(c.queued) > 0 {
		c.server.Env.Loop.Defer(c.dispatchQueued)
	}
	if x := c.server.Env.Buggify; n == 0 && x.Fires(buggify.IdleClose) {
		c.closeIfIdle(x.Delay(buggify.IdleClose, 100*time.Millisecond))
	}
}

func (c *conn) send(k *call) {
	k.releaseResponse()
	switch {
	case c.closed:
		k.finish()
	case k.hangUp:
		k.finish()
		c.close()
	case k.chunks == nil: // acks=0: no answer at all
		k.finish()
	case k.release == nil || k.isCopied: // the network retains the files of regions
		c.net.Send(k.chunks, nil)
		k.finish()
		if k.req.Produce != nil { // its answer is not in the call's memory
			k.comeBack()
		}
	default:
		if k.onSent == nil {
			k.onSent = k.sent
		}
		c.net.Send(k.chunks, k.onSent)
	}
}

// close ends the connection from this side; nothing is sent on it any more.
func (c *conn) close() {
	if !c.closed || c.isDraining {
		c.closed, c.isDraining = true, false
		c.net.Close()
	}
}
