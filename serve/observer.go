package serve

import (
	"fmt"
	"net"

	"github.com/lockstep/lockstep/sim/run"
)

// Observer follows what clients do, and may inject faults in response. The server calls it on the
// simulation's loop, so it must not call the server's methods.
type Observer interface {
	// OnRequest is called just before a request takes effect. The frame has no size prefix, and
	// has not been validated. The server begins the returned faults, which are of ClientKinds.
	// They spare requests that Apache Kafka would not fail with their error.
	OnRequest(l *run.Live, broker int32, frame []byte) []Fault
	// OnHealAll is called when a caller heals all faults.
	OnHealAll()
}

// SenderObserver is an Observer that also learns which socket sends each request.
type SenderObserver interface {
	Observer
	// OnSender is called just before OnRequest, with the two ends of the request's connection.
	OnSender(client, server net.Addr)
}

// HitObserver is an Observer that also learns which faults hit.
type HitObserver interface {
	Observer
	// OnHit is called whenever a fault of ClientKinds hits a request, after OnRequest.
	OnHit(label string)
}

// observe shows a request to the observer, unless the broker has closed its connection.
func (s *Server) observe(a *arrival) {
	if s.observer == nil || s.conns[a.conn.id] == nil {
		return
	}
	if o, ok := s.observer.(SenderObserver); ok {
		o.OnSender(a.conn.socket.RemoteAddr(), a.conn.socket.LocalAddr())
	}
	for _, f := range s.observer.OnRequest(s.live, int32(a.conn.broker), a.input.Frame) {
		if _, err := s.beginClientFault(f, true); err != nil {
			s.err = fmt.Errorf("the observer's fault %s: %w", f.Describe(), err)
		}
	}
}
