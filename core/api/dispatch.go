package api

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/wire"
)

// served reports whether this server answers an API on the listener of that side.
func (s *Server) served(a wire.API, controllerSide bool) bool {
	onListener := a.Broker && !controllerSide || a.Controller && controllerSide
	return onListener && int(a.Key) < len(s.handlers) && s.handlers[a.Key] != nil
}

// dispatch hands a request to its handler, if this listener serves it.
func (k *call) dispatch() {
	key := k.req.Key
	if k.conn != nil && key != int16(kmsg.Fetch) {
		k.conn.pipeline.onOtherRequest()
	}
	if k.conn != nil && (k.awaitsStart() || !k.conn.isLetIn(k)) {
		return
	}
	a, known := wire.Lookup(key)
	if !known || !k.server.served(a, k.controllerSide) {
		k.server.badRequest(fmt.Sprintf("%s is not served on listener %s", a.Name, k.listener))
		k.disconnect()
		return
	}
	if k.req.Exceeded != nil {
		k.rejectTooLarge()
		return
	}
	if k.beginLarge() {
		k.pace.Aside(k.mergeRepeats, k.runWithTopics)
		return
	}
	k.mergeRepeats()
	k.runWithTopics()
}

func (k *call) mergeRepeats() {
	if merge := k.api().mergeRepeats; merge != nil && k.conn != nil {
		merge(k.req.Body)
	}
}

// runWithTopics runs the handler when the broker has the topics that the request names.
func (k *call) runWithTopics() {
	if k.conn != nil && k.awaitsTopics() {
		return
	}
	k.runHandler()
}

// Began stands for the response in Env.AuditCall when a request's handler begins.
type Began struct{}

func (k *call) runHandler() {
	if k.dropIfTooLate() {
		return
	}
	k.audit(Began{})
	k.beginWork()
	ledger := k.server.Env.State
	was := ledger.Serve(k)
	k.server.handlers[k.req.Key](k)
	ledger.Serve(was)
	k.endWork()
}
