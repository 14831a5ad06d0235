package api

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/scheduler"
)

// A node that has just started has empty or old metadata. A response from it would report that
// topics, brokers, users and ACLs do not exist, and clients treat such responses as final. The node
// therefore defers every request until it has loaded its state, except those of servedAtStart.
//
// The wait cannot deadlock. A node loads its state by requests that it sends itself, to controller
// listeners, and all of those are in servedAtStart. None of them waits for a broker listener.

const (
	startPoll   = 50 * time.Millisecond // between checks whether the node has caught up
	startNotice = 5 * time.Second       // of deferring, after which the node logs it
)

// startup is how far a node has loaded its state, with the requests that wait for it.
// Neither flag is ever cleared.
type startup struct {
	informed bool // see Server.isInformed
	joined   bool // see Server.hasJoined
	waiting  waitList
	since    scheduler.Instant
	polling  bool
}

// isInformed reports whether this node has applied all metadata that was committed when it started.
func (s *Server) isInformed() bool {
	x := &s.startup
	x.informed = x.informed || s.Quorum.IsCaughtUp() || s.activeHere() || s.hasJoined()
	return x.informed
}

// hasJoined reports whether the metadata has shown this incarnation of the broker as unfenced.
//
// Having caught up is not enough for a broker. Until its registration is in the metadata, it hosts
// no replica and no coordinator. Until it is unfenced, the metadata may have no live broker.
func (s *Server) hasJoined() bool {
	x := &s.startup
	if !x.joined && s.Replicas != nil {
		b := s.Image().Broker(s.Config.NodeID)
		x.joined = b != nil && b.Epoch == s.BrokerEpoch() && !b.Fenced
	}
	return x.joined
}

// isLoaded reports whether the node has the state that the requests of this connection read.
func (c *conn) isLoaded() bool {
	if c.controllerSide {
		return c.server.isInformed()
	}
	return c.server.hasJoined()
}

// servedAtStart reports whether the node serves a request before it has loaded its state.
func (k *call) servedAtStart() bool {
	return int(k.req.Key) < len(k.server.apis) && k.api().atStart != nil && k.api().atStart(k)
}

// beforeLogin is descriptor.atStart for the requests that open a connection: see addFeatures and
// refuseLogin.
func beforeLogin(k *call) bool { return k.conn.arrivedOn.early }

// onControllerListener is descriptor.atStart for the requests by which nodes start: see isAdmitted.
func onControllerListener(k *call) bool { return k.controllerSide }

// awaitsStart parks a request until the node has loaded its state, or drops it if its connection
// has closed meanwhile. It reports whether it did either.
func (k *call) awaitsStart() bool {
	if k.cameAtStart && k.conn.closed {
		k.disconnect()
		return true
	}
	if !k.cameAtStart || k.servedAtStart() {
		return false
	}
	if k.conn.isLoaded() {
		for _, later := range k.conn.queued { // if k parks again, a close must leave no gap after it
			later.cameAtStart = false
		}
		return false
	}
	s, x := k.server, &k.server.startup
	k.park(&x.waiting, blocksRequests, k.dispatch)
	if !x.polling {
		x.polling, x.since = true, s.Env.Loop.Now()
		s.Env.Loop.AfterFunc(startPoll, s.pollStart)
	}
	return true
}

// noteProgress runs after each change of the image. It checks each time, because a follower of a
// busy quorum is caught up only now and then.
func (s *Server) noteProgress() {
	s.hasJoined()
	if s.isInformed() && len(s.startup.waiting) > 0 {
		s.Env.Loop.Defer(s.startup.waiting.wake) // the controller has not seen this commit yet
	}
}

// pollStart runs while requests are deferred. A node can catch up without a change of its image.
func (s *Server) pollStart() {
	x := &s.startup
	x.waiting.wake()
	if x.polling = len(x.waiting) > 0; !x.polling {
		return
	}
	if now := s.Env.Loop.Now(); now.Sub(x.since) >= startNotice {
		x.since = now
		s.admission.tell("start", fmt.Sprintf("requests wait: this node is starting and %s", s.awaited()))
	}
	s.Env.Loop.AfterFunc(startPoll, s.pollStart)
}

// awaited names what a starting node waits for.
func (s *Server) awaited() string {
	if !s.isInformed() {
		return "has not caught up with the metadata log; check that the controller quorum has a leader"
	}
	return "the controller has not registered and unfenced it yet"
}
