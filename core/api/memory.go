package api

import (
	"bytes"
	"encoding/binary"
	"time"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/network"
)

// The network enforces the memory budget for requests and responses. This file tells it what only
// the core knows: the class of a connection, and the responses that wait for their turn.

// isNodeID reports whether a client id is one that brokers and controllers use among themselves.
func isNodeID(clientID []byte) bool {
	id, ok := bytes.CutPrefix(clientID, []byte("node-"))
	return ok && len(id) > 0 && len(bytes.TrimLeft(id, "0123456789")) == 0
}

// classOfFirstRequest is Protocol.Classify for a listener that nodes use. The first Fetch of a
// follower is its largest, and must not wait behind clients. See classify for later requests.
func classOfFirstRequest(head []byte) network.Class {
	const idAt = 10 // after key, version, correlation id and the length
	if len(head) >= idAt {
		end := idAt + int(binary.BigEndian.Uint16(head[idAt-2:]))
		if end <= len(head) && isNodeID(head[idAt:end]) {
			return network.Node
		}
	}
	return network.Client
}

func classBeforeAuthentication([]byte) network.Class { return network.Unauthenticated }

// servesNodes reports whether other nodes connect to a listener.
func (s *Server) servesNodes(l *listener) bool {
	return l.controllerSide || l.name == s.Config.InterBrokerListener
}

// classify sets the class of a connection once its principal is known. A node has a node's client
// id, comes to a listener of nodes, and is allowed ClusterAction.
func (k *call) classify() {
	c, s := k.conn, k.server
	if c.budget == nil || c.classified {
		return
	}
	c.hasNodeID = c.hasNodeID || isNodeID(k.req.ClientID) // a raw SASL token has no client id
	if c.arrivedOn.guard.sasl != nil && !c.login.isDone {
		return
	}
	claims := c.hasNodeID && s.servesNodes(c.arrivedOn)
	if claims && k.isBroker() {
		c.class = network.Node
	}
	c.classified = !claims || c.class == network.Node || s.isInformed() // else ACLs may yet allow it
	c.budget.SetClass(c.class)
	if a := &s.admission; c.mustBeNode && c.classified && c.class != network.Node &&
		a.open[0]+a.open[1] > a.capacity(c.arrivedOn.side()) {
		c.close()
	}
}

// hasPlaceForBroker reports whether the first connection in a listener's line is accepted although
// clients have all their places. If brokers share the listener with clients, only its requests show
// that a connection is a follower's. So it gets one of half of the reserved places, and classify
// closes it if it is a client's: the followers behind it in the line must not wait.
func (a *admission) hasPlaceForBroker(l *listener) bool {
	s, most := a.server, a.server.Env.MaxConnections
	return !l.controllerSide && s.servesNodes(l) && l.line[0].budget != nil &&
		s.Image().NumBrokers() > 1 && a.open[0]+a.open[1] < most-most/16
}

// holdResponse counts a response that waits for its copy, or behind an earlier request.
func (k *call) holdResponse() {
	if budget := k.conn.budget; budget != nil {
		k.held = k.req.Cost + bytesInMemory(k.chunks)
		budget.HoldResponse(k.held)
	}
}

// releaseResponse ends holdResponse.
func (k *call) releaseResponse() {
	if k.held > 0 {
		k.conn.budget.HoldResponse(-k.held)
		k.held = 0
	}
}

const (
	pollCost          = 2 << 10 // of a waiting Fetch or ShareFetch, beside its request, in bytes
	pollPartitionCost = 400     // of each partition that it takes from its session
	// shortPoll is the default fetch.max.wait.ms of consumers.
	shortPoll = 500 * time.Millisecond
	// pollPause is the longest that pauseEmptyPoll leaves a connection unread.
	pollPause = 100 * time.Millisecond
)

// pollFor returns how long a Fetch or ShareFetch may wait for records, and counts it until it is
// answered. A poll holds memory for minutes if the client says so, also after the client has
// disconnected. Long polls therefore get a quarter of Memory.WaitingPolls and short ones the rest.
// Beyond that a poll is answered at once, which the protocol allows.
func (k *call) pollFor(maxWaitMs int32, sessionPartitions int) time.Duration {
	s, wait := k.server, patience(maxWaitMs)
	limit := s.Env.Memory.WaitingPolls
	if limit == 0 || k.conn == nil || k.conn.class == network.Node {
		return wait
	}
	k.polling = int64(pollCost + k.bytes + k.req.Cost + sessionPartitions*pollPartitionCost)
	switch s.polling += k.polling; {
	case s.polling > limit:
		s.admission.tell("polls", "fetch requests return without waiting for records: "+
			"waiting fetch requests hold their whole share of memory.max.bytes")
		k.notWaited = wait
		return 0
	case s.polling > limit/4:
		return min(wait, shortPoll)
	}
	return wait
}

// pauseEmptyPoll is for a poll that ends without records. If pollFor did not let it wait, the
// consumer would ask again at once, in a busy loop. An unread connection takes no memory.
func (k *call) pauseEmptyPoll() {
	if k.notWaited > 0 {
		k.conn.mute(min(k.notWaited, pollPause))
	}
}

// endPoll takes back what pollFor counted.
func (k *call) endPoll() {
	k.server.polling -= k.polling
	k.polling, k.notWaited = 0, 0
	invariant.Check(k.server.polling >= 0, "a poll was counted less often than its response")
}

// connectionLimit names what Env.MaxConnections comes from.
func (s *Server) connectionLimit() string {
	if s.Env.Memory.LimitsConnections {
		return "memory.max.bytes"
	}
	return "the limit of open files"
}
