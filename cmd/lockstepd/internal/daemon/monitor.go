package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/internal/base/platform"
)

const (
	turnEvery    = time.Second      // how often the monitor has the loop turn
	turnWithin   = 10 * time.Second // a loop that has not turned for so long is stuck
	loopPatience = 2 * time.Second  // longest wait for the loop to answer a request
	endsPatience = 3 * time.Second  // and for other brokers to say where partitions end
)

// monitor tells over HTTP how a node is. It only reads.
type monitor struct {
	node    *node
	port    *httpPort // nil without http.listeners
	began   time.Time
	turned  atomic.Int64 // when the loop last turned, in ns since began
	started atomic.Bool
	opened  atomic.Int64 // logs, in percent, while the node starts
	stop    chan struct{}

	profiles profiles
}

// newMonitor listens where http.listeners says. A node runs without it, too: what cannot be is a line in the log.
func newMonitor(n *node, address string) *monitor {
	m := &monitor{node: n, began: time.Now(), stop: make(chan struct{})}
	m.profiles.isEnabled.Store(n.cfg.Profiles())
	if address == "" {
		return m
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		n.logf(levelWarn, "cannot serve metrics and health checks over HTTP: %v. Set "+
			"http.listeners to a free HOST:PORT", err)
		return m
	}
	m.port = newHTTPPort(l, httpConnections(platform.OpenFileLimit()), m.handler())
	n.logf(levelInfo, "metrics on http://%s/metrics, health on /livez, /startupz, /readyz and /healthz/restart-safe", l.Addr())
	go func() {
		if err := m.port.serve(); !errors.Is(err, http.ErrServerClosed) {
			n.logf(levelError, "the HTTP server for metrics and health checks stopped: %v", err)
		}
	}()
	go m.watch()
	return m
}

func (m *monitor) close() {
	close(m.stop)
	if m.port != nil {
		m.port.server.Close()
	}
}

// watch has the loop turn now and then, so that a probe need not wait to know whether it does.
func (m *monitor) watch() {
	tick := time.NewTicker(turnEvery)
	defer tick.Stop()
	for {
		m.node.loop.Post(func() { m.turned.Store(int64(time.Since(m.began))) })
		select {
		case <-tick.C:
		case <-m.stop:
			return
		}
	}
}

func (m *monitor) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", newScraper(newSampler(m).gather))
	mux.HandleFunc("GET /livez", answerHealth(m.stuck))
	mux.HandleFunc("GET /startupz", answerHealth(m.starting))
	mux.HandleFunc("GET /readyz", answerHealth(m.probe((*core.Broker).Unready)))
	mux.HandleFunc("GET /healthz/restart-safe", answerHealth(m.restartProbe()))
	m.profiles.register(mux)
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, "node %d of Lockstep\n\n/metrics\n/livez\n/startupz\n/readyz\n/healthz/restart-safe\n", m.node.cfg.NodeID)
	})
	return mux
}

// health is the answer to a probe.
type health struct {
	OK      bool     `json:"ok"`
	Reasons []string `json:"reasons,omitempty"`
}

// answerHealth answers 200 where there are no reasons against it, and 503 with the reasons.
func answerHealth(reasons func() []string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		against := reasons()
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		if len(against) > 0 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_ = json.NewEncoder(w).Encode(health{len(against) == 0, against}) // the client may be gone
	}
}

// stuck says that the loop does not turn. It asks no other node: a probe that waits for others
// kills healthy nodes.
func (m *monitor) stuck() []string {
	if silent := time.Since(m.began) - time.Duration(m.turned.Load()); silent > turnWithin {
		return []string{fmt.Sprintf("the event loop has been stalled for %s", silent.Round(time.Second))}
	}
	return nil
}

func (m *monitor) starting() []string {
	if m.started.Load() {
		return nil
	}
	return []string{fmt.Sprintf("the node is starting: %d %% of its logs are open", m.opened.Load())}
}

// probe returns a health check that the loop evaluates.
func (m *monitor) probe(check func(*core.Broker) []string) func() []string {
	checks := onLoop(m, func(b *core.Broker, done func([]string)) { done(check(b)) })
	return func() []string {
		reasons, ok := checks.join().wait(loopPatience)
		if !ok {
			return []string{fmt.Sprintf("the event loop did not respond within %s", loopPatience)}
		}
		return reasons
	}
}

// restartProbe returns the check of /healthz/restart-safe. It reads the partitions last, because
// the quorum's check waits for the other voters.
func (m *monitor) restartProbe() func() []string {
	partitions, quorum := m.probe((*core.Broker).WouldMiss), onLoop(m, (*core.Broker).WouldLoseQuorum)
	dials := onLoop(m, func(_ *core.Broker, done func([]string)) { m.node.dials.WouldIsolate(done) })
	quorum.maxRest, dials.maxRest = 10*time.Millisecond, 100*time.Millisecond
	return func() []string {
		dialing := dials.join()
		reason, ok := quorum.join().wait(loopPatience)
		if !ok {
			reason = "the metadata quorum did not respond within " + loopPatience.String()
		}
		isolated, ok := dialing.wait(loopPatience)
		if !ok {
			isolated = []string{"the test of new connections did not end within " + loopPatience.String()}
		}
		reasons := slices.Concat(partitions(), []string{reason}, isolated)
		return slices.DeleteFunc(reasons, func(r string) bool { return r == "" })
	}
}

// onLoop returns a coalescer that runs query on the node's loop. It has at most one query in the
// loop's queue, so HTTP requests neither keep the loop busy nor pile up while it is stalled. If
// the node stops first, the callers time out.
func onLoop[T any](m *monitor, query func(b *core.Broker, done func(T))) *coalescer[T] {
	return &coalescer[T]{compute: func() T {
		result := make(chan T, 1)
		m.node.loop.Post(func() { query(m.node.broker, func(r T) { result <- r }) })
		return <-result
	}}
}
