package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// change is what Env.OnChange needs of a call besides its request and response. env.Change
// explains the fields.
type change struct {
	isReported     bool
	hasBegun       bool
	isRepeated     bool
	isUnprivileged bool
	waiting        map[event.Partition]bool
	resets         map[event.Partition]int64
}

// initChanges has the requests that may be administrative observed, if the node has an audit log.
// It runs after initAccess, so that denied requests are observed too.
func (s *Server) initChanges() {
	if s.Env.OnChange == nil {
		return
	}
	for key, handler := range s.handlers {
		a := &s.apis[key]
		if !a.isChange && a.isChangeIf == nil {
			continue
		}
		s.handlers[key] = func(k *call) {
			k.change.isReported = a.isChange || a.isChangeIf(k)
			if a.controller != nil {
				k.change.isUnprivileged = !k.isPrivileged()
			}
			handler(k)
			// A leader or coordinator that responds within the handler has written nothing.
			k.change.hasBegun = k.change.hasBegun || a.controller == nil
		}
	}
}

// isPrivileged reports whether this node's ACLs let the client change any resource by its request.
func (k *call) isPrivileged() bool {
	switch kmsg.Key(k.req.Key) {
	case kmsg.CreateDelegationToken, kmsg.RenewDelegationToken, kmsg.ExpireDelegationToken:
		return k.mayHaveTokens() && k.server.Config.TokenSecret() != ""
	}
	for kind, op := range k.api().needs {
		if op != 0 && k.mayWithAny(op, auth.ResourceType(kind)) {
			return true
		}
	}
	return false
}

// needsReport reports whether Env.OnChange gets the response. Some calls of an API with isChange
// never reach a handler.
func (k *call) needsReport() bool {
	return k.change.isReported || k.api().isChange && k.server.Env.OnChange != nil
}

// reportChange calls Env.OnChange, off the loop if the request is large, and then done.
func (k *call) reportChange(resp kmsg.Response, done func()) {
	c := env.Change{
		Host: k.client.host, Request: k.req.Body, Response: resp,
		IsDecidedHere: k.controllerSide || k.api().controller == nil, IsFinal: k.conn != nil,
		HasBegun: k.change.hasBegun, IsRepeated: k.change.isRepeated,
		IsUnprivileged: k.change.isUnprivileged,
		Partitions:     &env.ChangedPartitions{Waiting: k.change.waiting, Resets: k.change.resets},
	}
	if !k.client.isNode {
		c.Principal = k.client.principal.String()
	}
	k.pace.Aside(func() { k.server.Env.OnChange(c) }, done)
}
