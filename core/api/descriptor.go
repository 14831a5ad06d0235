package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// descriptor is all that the server knows of one API. The API's own file makes it.
//
// A handler is a method of call that reads k.req.Body and ends in k.reply. It waits for the node's
// state with k.park, and walks large arrays with k.pace, as 61_describe_producers.go does; in the
// controller a plan does that. A starting node defers an API without atStart.
type descriptor struct {
	handle func(*call)
	// controller is set for an API that the active controller serves; see byController.
	controller controllerAPI

	// needs is the operation that the API needs on each type of resource. The server checks it
	// before the handler runs if the API needs only the cluster, or has about. For a request that
	// names many resources, the handler checks each one with call.may.
	needs access
	// orOnCluster is an operation on the cluster that suffices too; zero: there is none.
	orOnCluster auth.Operation
	// about returns what a request is about as a whole, in the order in which Kafka checks it.
	about func(kmsg.Request) []subject
	// refuse responds with an error for the whole request. An API needs it if the server checks its
	// permissions, or if its handler calls call.refuse.
	refuse func(*call, *kerr.Error)

	// isChange gives the API's requests to Env.OnChange. It follows from needs for most APIs.
	isChange bool
	// isChangeIf selects the requests for Env.OnChange, if administrators share an API with
	// consumers, producers or brokers. The handler may still change call.change.isReported.
	isChangeIf func(*call) bool

	// mergeRepeats merges the repeated elements of a request before the handler runs. An API needs it
	// if the work or the response for one element grows with the broker's state.
	mergeRepeats func(kmsg.Request)
	// yields gives a large request a call.pace. Its response is then encoded off the loop, and must
	// share no memory that the broker changes later.
	yields bool

	// atStart reports whether a node serves the request before it has loaded its state; nil: never.
	// The response must then not depend on the metadata, or must say that it is unknown.
	atStart func(*call) bool
	// advertised reports whether ApiVersions lists the API on a listener that serves it; nil: always.
	advertised func(s *Server, controllerSide bool) bool
}

// about is descriptor.about for a typed request.
func about[Q kmsg.Request](f func(Q) []subject) func(kmsg.Request) []subject {
	return func(req kmsg.Request) []subject { return f(req.(Q)) }
}

func aboutGroup(name string) []subject { return []subject{{auth.GroupResource, name}} }

func aboutTransaction(id string) []subject { return []subject{{auth.TransactionalIDResource, id}} }

// refusing is descriptor.refuse for a function that puts the error into an empty response.
func refusing[Q kmsg.Request, R kmsg.Response](f func(Q, R, *kerr.Error)) func(*call, *kerr.Error) {
	return func(k *call, err *kerr.Error) {
		resp := k.req.Body.ResponseKind()
		f(k.req.Body.(Q), resp.(R), err)
		resp.SetVersion(k.req.Version)
		k.reply(resp)
	}
}

// handlers returns the handler of each key, and asserts that each descriptor is complete.
func handlers(table []descriptor) []func(*call) {
	all := make([]func(*call), len(table))
	for key := range table {
		a := &table[key]
		if all[key] = a.handle; a.handle == nil {
			continue
		}
		a.isChange = a.isChange || a.needs.isChange()
		invariant.Check(a.needs != access{}, "API %d does not say which permissions it needs", key)
		invariant.Check(a.refuse != nil || a.about == nil && !a.needs.isOnlyCluster(),
			"API %d can be denied as a whole, but has no refuse", key) // wording: a field's name
	}
	return all
}

// api returns the descriptor of a request that the server has dispatched.
func (k *call) api() *descriptor { return &k.server.apis[k.req.Key] }

// refuse responds to a request that fails as a whole.
func (k *call) refuse(err *kerr.Error) { k.api().refuse(k, err) }
