package api

import (
	"bytes"
	"errors"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	forwardPatience = 30 * time.Second       // for the controller's answer (request.timeout.ms)
	forwardBackoff  = 100 * time.Millisecond // between tries
)

// forwardToController answers an administrative request with what the active controller says (KIP-590).
func (k *call) forwardToController() {
	k.server.forward(k.req.Body, k, func(resp kmsg.Response, err error) {
		if err != nil {
			resp = k.server.refusal(k.req.Body, err)
		}
		k.reply(resp)
	})
}

func (s *Server) activeHere() bool { return s.Controller != nil && s.Controller.Active() }

// forwarding is a request on its way to the active controller, wherever it is by now.
type forwarding struct {
	server   *Server
	client   *call   // who waits for the answer; nil: nobody who could go away
	from     *client // whose rights count
	clientID string
	req      kmsg.Request
	pace     *yield.Pace
	frame    []byte // req, encoded
	deadline scheduler.Instant
	done     func(kmsg.Response, error)
}

// forward hands a request to the active controller, in an Envelope unless it is on this node, and gives the answer.
//
// While there is no controller, or it is not reached, or it stops being one before it answers, the request is sent again;
// that may repeat what has been done, so that a client can find its topic created by its own request. After
// forwardPatience the error is kerr.RequestTimedOut. Clients do not see NOT_CONTROLLER: they are not talking to one.
func (s *Server) forward(req kmsg.Request, client *call, done func(kmsg.Response, error)) {
	f := &forwarding{server: s, client: client, from: client.client, clientID: clientIDOf(client), req: req, deadline: s.Env.Loop.Now().Add(forwardPatience), done: done}
	f.pace = client.pace
	f.start()
}

func (f *forwarding) start() {
	id := wire.CorrelationID(f.req.Key(), f.req.GetVersion(), 0)
	f.pace.Aside(func() { f.frame = wire.AppendRequest(nil, f.req, id, f.clientID) }, f.try)
}

func (f *forwarding) try() {
	s := f.server
	left := f.deadline.Sub(s.Env.Loop.Now())
	if left <= 0 || s.closing || f.client != nil && f.client.isAbandoned() {
		f.done(nil, kerr.RequestTimedOut)
		return
	}
	if s.activeHere() {
		f.noteAttempt()
		s.serveForwarded(f.pace, f.frame, f.from, f.onAnswer)
		return
	}
	addr, ok := s.controllerAddr()
	if !ok || s.Env.Buggify.Fires(buggify.ForwardLate) {
		f.again()
		return
	}
	f.noteAttempt()
	if f.from.isNode {
		f.askAsMyself(addr, left)
		return
	}
	lane := s.Peers.ControllerLane(controllerLane)
	if f.pace != nil {
		lane = s.Peers.ControllerLane(largeLane)
	}
	lane.Send(addr, envelopeOf(f.frame, f.from), left, func(r *wire.Response, err error) {
		if err != nil {
			f.again()
			return
		}
		resp := r.Body.(*kmsg.EnvelopeResponse)
		var data []byte // a copy: the decoded response refers to it, perhaps for several turns
		f.pace.Aside(func() { data = bytes.Clone(resp.ResponseData) }, func() {
			r.Release()
			f.onAnswer(data, kerr.ErrorForCode(resp.ErrorCode))
		})
	})
}

// askAsMyself sends the request as one of this broker's own.
func (f *forwarding) askAsMyself(controller network.Addr, left time.Duration) {
	f.server.Peers.ControllerLane(controllerLane).Send(controller, f.req, left, func(r *wire.Response, err error) {
		if err != nil {
			f.again()
			return
		}
		defer r.Release()
		if f.server.controllerAPI(f.req.Key()).isDeposed(r.Body) {
			f.again()
			return
		}
		f.done(r.Body, nil)
	})
}

// envelopeOf is a client's request as it is passed on, with who sent it and from where.
func envelopeOf(frame []byte, from *client) *kmsg.EnvelopeRequest {
	envelope := kmsg.NewPtrEnvelopeRequest()
	envelope.RequestData, envelope.ClientHostAddress = frame, config.AddressBytes(from.host)
	envelope.RequestPrincipal = auth.AppendPrincipalData(nil, from.principal, from.byToken)
	return envelope
}

// clientIDOf is whose quotas a request counts against.
func clientIDOf(client *call) string {
	if client == nil {
		return "forwarded"
	}
	return string(client.req.ClientID)
}

// noteAttempt records that a controller may act on the request from now on.
func (f *forwarding) noteAttempt() {
	if f.client != nil {
		f.client.change.hasBegun = true
	}
}

// again tries later. An earlier attempt may have made the change: NOT_CONTROLLER is also the
// response of a controller that has lost its leadership after the append.
func (f *forwarding) again() {
	if f.client != nil {
		f.client.change.isRepeated = f.client.change.hasBegun
	}
	f.server.Env.Loop.AfterFunc(forwardBackoff, f.try)
}

// onAnswer takes the bytes of the answer, or what the Envelope says instead.
func (f *forwarding) onAnswer(data []byte, err error) {
	var resp kmsg.Response
	f.pace.Aside(func() {
		if err == nil {
			resp, err = unwrap(data, f.req)
		}
	}, func() { f.onDecoded(resp, err) })
}

func (f *forwarding) onDecoded(resp kmsg.Response, err error) {
	if err == kerr.NotController || err == nil && f.server.Env.Buggify.Fires(buggify.ForwardTwice) {
		f.again()
		return
	}
	if err == nil && f.awaitsBrokers(resp) {
		f.server.Env.Loop.AfterFunc(forwardBackoff, f.try)
		return
	}
	f.done(resp, err)
}

var errOtherAnswer = errors.New("api: the Envelope response contains the response to another request")

func unwrap(data []byte, req kmsg.Request) (kmsg.Response, error) {
	msg, err := wire.DecodeResponse(data)
	if err != nil {
		return nil, err
	}
	inner := msg.(*wire.Response)
	if inner.Key != req.Key() || inner.Version != req.GetVersion() {
		return nil, errOtherAnswer
	}
	return inner.Body, nil
}

// serveForwarded runs the request in frame as if it had come to the controller's listener from a client. The error is
// kerr.NotController also if the controller stopped being one before it answered.
func (s *Server) serveForwarded(
	pace *yield.Pace, frame []byte, from *client, done func(data []byte, err error),
) {
	var msg any
	var err error
	pace.Aside(func() { msg, err = wire.DecodeRequest(frame) }, func() {
		if err != nil {
			done(nil, kerr.InvalidRequest)
			return
		}
		s.serveDecoded(msg.(*wire.Request), from, done)
	})
}

func (s *Server) serveDecoded(req *wire.Request, from *client, done func(data []byte, err error)) {
	a := s.controllerAPI(req.Key)
	if a == nil || !a.isForwarded() || req.Exceeded != nil { // an Envelope above all
		done(nil, kerr.InvalidRequest)
		return
	}
	k := &call{server: s, client: from, req: req, controllerSide: true}
	k.own = func(resp kmsg.Response) {
		if a.isDeposed(resp) {
			done(nil, kerr.NotController)
			return
		}
		var data []byte
		k.pace.Aside(func() { data = wire.AppendResponse(nil, req, resp) }, func() {
			if data == nil {
				done(nil, kerr.UnknownServerError)
				return
			}
			done(data, nil)
		})
	}
	k.dispatch()
}
