package daemon

import (
	"net"
	"net/http"
	"sync"
	"time"
)

// Limits of http.listeners. docs/limits.md lists them.
const (
	httpReadTimeout    = 10 * time.Second // for a request to arrive
	httpWriteTimeout   = 30 * time.Second // from then on, for the client to read the response
	httpIdleTimeout    = 2 * time.Minute  // between requests; above the usual scrape intervals
	httpMaxHeaderBytes = 16 << 10

	// When the port is full, a connection without a request, or with one in progress, keeps its
	// place for this long.
	httpIdleGrace   = 50 * time.Millisecond
	httpActiveGrace = 5 * time.Second
)

// httpPort serves HTTP on a bounded number of connections, so that its clients cannot take the
// file descriptors of Kafka clients and logs.
//
// When it is full, it closes an idle connection for the new one. If it only stopped accepting,
// idle connections would lock out the liveness probe, and the orchestrator would kill the node.
type httpPort struct {
	net.Listener
	server *http.Server
	limit  int

	mu        sync.Mutex
	evictable map[net.Conn]time.Time // from when on; has every open connection
	changed   chan struct{}
}

func newHTTPPort(l net.Listener, limit int, handler http.Handler) *httpPort {
	p := &httpPort{
		Listener: l, limit: limit,
		evictable: map[net.Conn]time.Time{}, changed: make(chan struct{}, 1),
	}
	p.server = &http.Server{
		Handler: ignoringBodies(handler), ConnState: p.onState, MaxHeaderBytes: httpMaxHeaderBytes,
		ReadTimeout: httpReadTimeout, WriteTimeout: httpWriteTimeout, IdleTimeout: httpIdleTimeout,
	}
	return p
}

// ignoringBodies closes a connection after a request with a body, instead of waiting for the body.
// No route reads one.
func ignoringBodies(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength != 0 {
			w.Header().Set("Connection", "close")
			_ = http.NewResponseController(w).SetReadDeadline(time.Now()) // fails if closed already
		}
		next.ServeHTTP(w, r)
	})
}

func (p *httpPort) serve() error { return p.server.Serve(p) }

// Accept implements net.Listener. While it waits, further clients queue in the operating system.
func (p *httpPort) Accept() (net.Conn, error) {
	c, err := p.Listener.Accept()
	if err != nil {
		return nil, err
	}
	for wait := p.admit(c); wait > 0; wait = p.admit(c) {
		select {
		case <-p.changed:
		case <-time.After(wait):
		}
	}
	return c, nil
}

// admit gives a connection a place and returns 0, or returns how long it has to wait for one.
func (p *httpPort) admit(c net.Conn) (wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.evictable) >= p.limit {
		var first net.Conn
		for other, at := range p.evictable {
			if first == nil || at.Before(p.evictable[first]) {
				first = other
			}
		}
		if wait := time.Until(p.evictable[first]); wait > 0 {
			return wait
		}
		delete(p.evictable, first)
		first.Close()
	}
	p.evictable[c] = time.Now().Add(httpIdleGrace)
	return 0
}

func (p *httpPort) onState(c net.Conn, state http.ConnState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch _, isOpen := p.evictable[c]; {
	case !isOpen || state == http.StateNew:
		return
	case state == http.StateActive:
		p.evictable[c] = time.Now().Add(httpActiveGrace)
	case state == http.StateIdle:
		p.evictable[c] = time.Now().Add(httpIdleGrace)
	default:
		delete(p.evictable, c)
	}
	select {
	case p.changed <- struct{}{}:
	default:
	}
}
