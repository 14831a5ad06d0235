package api

import (
	"fmt"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/base/safetext"
)

// denials are the resources that one request was denied.
type denials struct {
	count int
	last  subject // a request may check a topic for each of its partitions
}

// loggedDenials is how many denials of one request get a line. The others are only counted.
const loggedDenials = 10

// logDenial cuts the names, because clients choose them.
func (k *call) logDenial(op auth.Operation, s subject) {
	d := &k.denials
	if d.count > 0 && d.last == s {
		return
	}
	d.count, d.last = d.count+1, s
	k.server.denials++
	if d.count > loggedDenials+1 {
		return
	}
	note := fmt.Sprintf("%s at %s was denied a %s request",
		safetext.Quote(k.client.principal.String(), safetext.LongestPrincipal), k.client.host,
		wire.KeyName(k.req.Key))
	if d.count > loggedDenials {
		note += fmt.Sprintf(" for more than %d resources; the others are not logged", loggedDenials)
	} else {
		note += fmt.Sprintf(", which needs an ACL for %s on %s %s", op, s.kind,
			safetext.Quote(s.name, safetext.LongestName))
	}
	if k.server.logsAtDebug(authorizerLogger) {
		k.server.emit(event.AccessDenied, note)
		return
	}
	k.server.complain(event.AccessDenied, note)
}

// Denials returns how many resources this node has denied to requests.
func (s *Server) Denials() int64 { return s.denials }
