package api

import (
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// controllerLane is the connections to the controller.
const controllerLane = "controller"

// enrolmentLane is apart from them: a controller of an older release ends the connection by which it
// hears of a request that it does not know.
const enrolmentLane = "enrolment"

// heartbeatLane has only small requests and responses, so a broker can report that large ones are
// lost.
const heartbeatLane = "heartbeats"

// largeLane carries large Envelopes. Responses keep their order, so one would delay the rest.
const largeLane = "large-envelopes"

const askTimeout = 5 * time.Second // longest wait for the controller's answer to this broker's own requests

// AskController sends one of this broker's own requests (registration, heartbeat, AlterPartition,
// AllocateProducerIds) to the active controller, on this node or elsewhere. The error is
// kerr.NotController when there is nobody to ask, else the connection's; an answer may itself carry an error.
// Frames under the answer are gone when done returns.
func (s *Server) AskController(req kmsg.Request, done func(kmsg.Response, error)) {
	a, _ := wire.Lookup(req.Key())
	req.SetVersion(a.Max)
	if s.activeHere() {
		k := &call{server: s, client: &s.itself, req: &wire.Request{Key: req.Key(), Version: a.Max, Body: req}, controllerSide: true}
		k.own = func(resp kmsg.Response) { done(resp, nil) }
		s.controllerAPI(req.Key()).answer(k)
		return
	}
	addr, ok := s.controllerAddr()
	if !ok {
		done(nil, kerr.NotController)
		return
	}
	s.AskControllerAt(addr, req, done)
}

// AskControllerAt is AskController for another node, which may not be the active controller.
func (s *Server) AskControllerAt(addr network.Addr, req kmsg.Request, done func(kmsg.Response, error)) {
	a, _ := wire.Lookup(req.Key())
	req.SetVersion(a.Max)
	lane := controllerLane
	switch kmsg.Key(req.Key()) {
	case kmsg.ControllerRegistration:
		lane = enrolmentLane
	case kmsg.BrokerRegistration, kmsg.BrokerHeartbeat:
		lane = heartbeatLane
	}
	s.Peers.ControllerLane(lane).Send(addr, req, askTimeout, func(r *wire.Response, err error) {
		if err != nil {
			done(nil, err)
			return
		}
		defer r.Release()
		done(r.Body, nil)
	})
}

// controllerAddr is where the active controller is, if it is known and elsewhere. One that was elected on this node and is
// not active yet cannot be asked.
func (s *Server) controllerAddr() (network.Addr, bool) {
	if leader, _ := s.Quorum.LeaderAndEpoch(); leader == s.Config.NodeID {
		return "", false
	}
	addr, ok := s.Quorum.LeaderAddr()
	if ok {
		s.lastAsked = addr
	}
	return addr, ok
}

// ControllerChanged gives up what was asked of a controller that has a successor: it may be cut off and silent, and
// heartbeats that wait for it are missed elsewhere.
func (s *Server) ControllerChanged() {
	addr, ok := s.Quorum.LeaderAddr()
	if ok && s.lastAsked != "" && s.lastAsked != addr {
		for _, lane := range [...]string{heartbeatLane, controllerLane, largeLane} {
			s.Peers.ControllerLane(lane).Abandon(s.lastAsked)
		}
		s.lastAsked = ""
	}
}
