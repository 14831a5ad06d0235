package api

import (
	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// controllerAPI is what the rest of the package asks of an API that the active controller answers.
// The API's own file has all of it, as a byController.
type controllerAPI interface {
	// describe returns the API's line in apiTable.
	describe() descriptor
	// answer has the controller of this node answer.
	answer(k *call)
	// refusal is the answer to a request that failed as a whole.
	refusal(req kmsg.Request, err error) kmsg.Response
	// isForwarded reports whether brokers take such requests from clients and pass them on
	// (KIP-590).
	isForwarded() bool
	// isDeposed reports whether the answer says that this is no controller any more.
	isDeposed(resp kmsg.Response) bool
}

// byController is such an API, with its requests and answers.
type byController[Q kmsg.Request, R kmsg.Response] struct {
	// needs and advertised: see descriptor.
	needs      access
	advertised func(s *Server, controllerSide bool) bool
	// serve has this node's controller, or its quorum, answer.
	serve func(k *call, req Q, done func(R))
	// refuse puts a failure of the whole request where the answer has room for it: at the top or in
	// each item.
	refuse func(req Q, resp R, f failure)
	// forwarded: see isForwarded. Then says reports whether an answer has an error code.
	forwarded bool
	says      func(resp R, code int16) bool
	// onBroker serves a client of a broker where more is to be done than to forward the request.
	onBroker func(*call)
	// needsSpace reports whether clients can have as much written by the request as they like,
	// while it frees nothing: it is refused while the metadata log's disk is full. nil: never.
	needsSpace func(req Q) bool
}

// failure is an error as answers have it.
type failure struct {
	code    int16
	message *string
}

// decide is byController.serve for an API of which nothing but the controller has a say.
func decide[Q kmsg.Request, R kmsg.Response](f func(*controller.Controller, Q, func(R))) func(*call, Q, func(R)) {
	return func(k *call, req Q, done func(R)) { f(k.server.Controller, req, done) }
}

func (a byController[Q, R]) describe() descriptor {
	return descriptor{
		handle: a.handle, controller: a, needs: a.needs, advertised: a.advertised, yields: a.forwarded,
		isChange: a.forwarded && a.needs != describesCluster,
		refuse:   func(k *call, err *kerr.Error) { k.reply(a.refusal(k.req.Body, err)) },
		// A node that is not the active controller says so at once, and the sender tries another one.
		atStart: onControllerListener,
	}
}

func (a byController[Q, R]) handle(k *call) {
	switch {
	case k.controllerSide || !a.forwarded:
		a.answer(k)
	case a.onBroker != nil:
		a.onBroker(k)
	default:
		k.forwardToController()
	}
}

func (a byController[Q, R]) answer(k *call) {
	req := k.req.Body.(Q)
	// Until the node knows the ACLs, it would deny each topic or resource of the request.
	if k.server.Controller == nil || !k.server.isInformed() && !k.isAboutCluster() {
		k.reply(a.refusal(req, kerr.NotController))
		return
	}
	if full := k.server.NoSpace(); full != nil && a.needsSpace != nil && a.needsSpace(req) {
		k.reply(a.refusal(req, full))
		return
	}
	leader, _ := k.server.Quorum.LeaderAndEpoch()
	k.change.hasBegun = leader == k.server.Config.NodeID
	k.audit(nil)
	a.serve(k, req, replyTo[R](k))
}

func (a byController[Q, R]) refusal(req kmsg.Request, err error) kmsg.Response {
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	a.refuse(req.(Q), resp.(R), failure{wire.Code(err), messageOf(err)})
	return resp
}

func (a byController[Q, R]) isForwarded() bool { return a.forwarded }

func (a byController[Q, R]) isDeposed(resp kmsg.Response) bool {
	return a.says(resp.(R), kerr.NotController.Code)
}

// refusal is the answer to a request to the controller that failed as a whole.
func (s *Server) refusal(req kmsg.Request, err error) kmsg.Response {
	return s.controllerAPI(req.Key()).refusal(req, err)
}

// controllerAPI is nil for a key that the controller does not answer.
func (s *Server) controllerAPI(key int16) controllerAPI {
	if int(key) >= len(s.apis) {
		return nil
	}
	return s.apis[key].controller
}

func replyTo[R kmsg.Response](k *call) func(R) {
	return func(resp R) {
		resp.SetVersion(k.req.Version)
		k.reply(resp)
	}
}
