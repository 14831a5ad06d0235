package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/metrics"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

const (
	turnEvery    = time.Second      // how often the monitor has the loop turn
	turnWithin   = 10 * time.Second // a loop that has not turned for so long is stuck
	loopPatience = 2 * time.Second  // longest wait for the loop to answer a request
	endsPatience = 3 * time.Second  // and for other brokers to say where partitions end
	httpPatience = 10 * time.Second // longest time for a request to arrive
)

// monitor tells over HTTP how a node is. It only reads.
type monitor struct {
	node    *node
	server  *http.Server
	began   time.Time
	turned  atomic.Int64 // when the loop last turned, in ns since began
	started atomic.Bool
	opened  atomic.Int64 // logs, in percent, while the node starts
	stop    chan struct{}

	scraping sync.Mutex
	rates    metrics.Meter
}

// newMonitor listens where http.listeners says. A node runs without it, too: what cannot be is a line in the log.
func newMonitor(n *node, address string) *monitor {
	m := &monitor{node: n, began: time.Now(), stop: make(chan struct{})}
	if address == "" {
		return m
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		n.logf(levelWarn, "no metrics and no health over HTTP: %v. http.listeners=HOST:PORT says where", err)
		return m
	}
	m.server = &http.Server{Handler: m.handler(), ReadHeaderTimeout: httpPatience, ReadTimeout: httpPatience, MaxHeaderBytes: 16 << 10}
	n.logf(levelInfo, "metrics on http://%s/metrics, health on /livez, /startupz, /readyz and /healthz/restart-safe", l.Addr())
	go func() {
		if err := m.server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			n.logf(levelError, "metrics and health over HTTP ended: %v", err)
		}
	}()
	go m.watch()
	return m
}

func (m *monitor) close() {
	close(m.stop)
	if m.server != nil {
		m.server.Close()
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
	registry := prometheus.NewRegistry()
	registry.MustRegister(metrics.Collector{Sample: m.sample}, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{MaxRequestsInFlight: 4}))
	mux.HandleFunc("GET /livez", answerHealth(m.stuck))
	mux.HandleFunc("GET /startupz", answerHealth(m.starting))
	mux.HandleFunc("GET /readyz", answerHealth(func() []string { return m.ask((*core.Broker).Unready) }))
	mux.HandleFunc("GET /healthz/restart-safe", answerHealth(m.unsafeToRestart))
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
		return []string{fmt.Sprintf("the node has done nothing for %s", silent.Round(time.Second))}
	}
	return nil
}

func (m *monitor) starting() []string {
	if m.started.Load() {
		return nil
	}
	return []string{fmt.Sprintf("the node is starting: %d %% of its logs are open", m.opened.Load())}
}

// ask has the loop answer.
func (m *monitor) ask(question func(*core.Broker) []string) []string {
	answer := make(chan []string, 1)
	m.node.loop.Post(func() { answer <- question(m.node.broker) })
	select {
	case reasons := <-answer:
		return reasons
	case <-time.After(loopPatience):
		return []string{fmt.Sprintf("the node is too busy to answer within %s", loopPatience)}
	}
}

// sample measures the node, and asks other brokers where the partitions end that its groups read; nil if the loop does
// not answer.
func (m *monitor) sample() *metrics.Sample {
	m.scraping.Lock()
	defer m.scraping.Unlock()
	measured := make(chan *core.Measure, 1)
	m.node.loop.Post(func() { measured <- m.node.broker.Measure() })
	select {
	case measure := <-measured:
		s := &metrics.Sample{Measure: measure, Host: readHost(), Ends: m.ends(measure)}
		s.Rates = m.rates.Rates(time.Since(m.began), m.node.loop.Busy(), measure.Raft)
		return s
	case <-time.After(loopPatience):
		return nil
	}
}

func (m *monitor) ends(of *core.Measure) []core.EndOffset {
	unknown := metrics.Unknown(of)
	if len(unknown) == 0 {
		return nil
	}
	found := make(chan []core.EndOffset, 1)
	m.node.loop.Post(func() {
		m.node.broker.EndOffsets(unknown, func(ends []core.EndOffset) { found <- ends })
	})
	select {
	case ends := <-found:
		return ends
	case <-time.After(endsPatience):
		return nil
	}
}
