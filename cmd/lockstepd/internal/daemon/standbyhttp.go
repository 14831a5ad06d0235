package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/lockstep/lockstep/internal/base/platform"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	dto "github.com/prometheus/client_model/go"
)

const (
	statusPatience = time.Second
	cutPatience    = 10 * time.Second
	largestCut     = 256 << 20 // bytes of JSON
)

// listen serves metrics, health checks and the node's cuts on http.listeners.
func (f *follower) listen() (stop func(), err error) {
	address, _ := f.Config.Value("http.listeners")
	if address == "" && len(f.Layout) > 1 {
		return nil, errors.New("the nodes of a standby exchange their cuts over HTTP: set " +
			"http.listeners to this node's HOST:PORT of --nodes")
	}
	if address == "" {
		return func() {}, nil
	}
	l, err := net.Listen("tcp", address)
	if err != nil && len(f.Layout) > 1 {
		return nil, fmt.Errorf("http.listeners: %w. Does this node's follower or broker run?", err)
	}
	if err != nil {
		f.log.printf(levelWarn, "cannot serve metrics and health checks over HTTP: %v. Set "+
			"http.listeners to a free HOST:PORT", err)
		return func() {}, nil
	}
	port := newHTTPPort(l, httpConnections(platform.OpenFileLimit()), f.handler())
	f.log.printf(levelInfo, "metrics on http://%s/metrics, status on /standby", l.Addr())
	go func() {
		if err := port.serve(); !errors.Is(err, http.ErrServerClosed) {
			f.log.printf(levelError, "the HTTP server stopped: %v", err)
		}
	}()
	return func() { port.server.Close(); l.Close() }, nil
}

func (f *follower) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", newScraper(f.gatherer()))
	// A restart would not help a follower, and loses none of its cuts.
	for _, probe := range []string{"/livez", "/startupz", "/readyz", "/healthz/restart-safe"} {
		mux.HandleFunc("GET "+probe, answerHealth(func() []string { return nil }))
	}
	mux.HandleFunc("GET /standby", f.answerFromState(func(s *standby.State, _ *http.Request) any {
		status := s.Status
		if failure := f.lastError.Load(); failure != nil {
			status.Failure = *failure
		}
		return status
	}))
	mux.HandleFunc("GET /standby/cuts/{id}", f.answerFromState(requestedCut))
	return mux
}

func requestedCut(s *standby.State, r *http.Request) any {
	id, _ := strconv.ParseInt(r.PathValue("id"), 10, 64) // 0 is no cut's
	if c := s.Content[id]; c != nil {
		return c
	}
	return nil
}

// answerFromState responds with 404 if part returns nil.
func (f *follower) answerFromState(part func(*standby.State, *http.Request) any) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s := f.state.Load()
		if s == nil {
			why := "its follower is starting"
			if failure := f.lastError.Load(); failure != nil {
				why += ": " + *failure
			}
			http.Error(w, why, http.StatusServiceUnavailable)
			return
		}
		answer := part(s, r)
		if answer == nil {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(answer) // the client may be gone
	}
}

// standbyMetric is a metric of a follower. docs/standby.md lists them.
type standbyMetric struct {
	name, help string
	isCounter  bool
	value      func(f *follower, s *standby.Status) float64
}

const overtakenMetric = "lockstep_standby_overtaken_offsets_total"

var standbyMetrics = []standbyMetric{
	{"lockstep_standby_cut_age_seconds", "Age of the last cut that all nodes have; +Inf without one.",
		false, func(f *follower, _ *standby.Status) float64 {
			if age, ok := f.cutAge(); ok {
				return age.Seconds()
			}
			return math.Inf(1)
		}},
	{"lockstep_standby_conflict", "1 if the follower has stopped to keep its last cut.",
		false, func(_ *follower, s *standby.Status) float64 { return float64(min(len(s.Conflict), 1)) }},
	{"lockstep_standby_warnings", "Warnings of what a promoted cluster would lack.",
		false, func(_ *follower, s *standby.Status) float64 { return float64(len(s.Warnings)) }},
	{overtakenMetric, "Offsets that were deleted before they were copied.",
		true, func(_ *follower, s *standby.Status) float64 { return float64(s.Overtaken) }},
	{"lockstep_standby_copied_bytes_total", "Bytes that this process has read from the source.",
		true, func(f *follower, _ *standby.Status) float64 { return float64(f.copied.Load()) }},
}

func (f *follower) gatherer() func() []*dto.MetricFamily {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	for _, m := range standbyMetrics {
		value := func() float64 {
			if s := f.state.Load(); s != nil {
				return m.value(f, &s.Status)
			}
			return m.value(f, &standby.Status{})
		}
		if o := (prometheus.Opts{Name: m.name, Help: m.help}); m.isCounter {
			registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts(o), value))
		} else {
			registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts(o), value))
		}
	}
	return func() []*dto.MetricFamily {
		families, _ := registry.Gather() // a failed collector leaves the others
		if f.state.Load() == nil {       // 0 before the saved count would look like an increase
			return slices.DeleteFunc(families, func(m *dto.MetricFamily) bool {
				return m.GetName() == overtakenMetric
			})
		}
		return families
	}
}

// httpPeers implements standby.Peers with the routes above.
type httpPeers struct {
	ctx    context.Context
	client *http.Client
}

func newHTTPPeers(ctx context.Context) *httpPeers {
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &httpPeers{ctx, &http.Client{Transport: &http.Transport{}, CheckRedirect: noRedirect}}
}

// Status implements standby.Peers.
func (p *httpPeers) Status(of standby.Member) (*standby.Status, error) {
	s := &standby.Status{}
	return s, p.get(of, "/standby", statusPatience, s)
}

// Cut implements standby.Peers.
func (p *httpPeers) Cut(of standby.Member, id int64) (*backup.Cut, error) {
	c := &backup.Cut{}
	return c, p.get(of, fmt.Sprintf("/standby/cuts/%d", id), cutPatience, c)
}

func (p *httpPeers) get(of standby.Member, path string, patience time.Duration, into any) error {
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+of.Address+path, nil)
	if err != nil {
		return err
	}
	resp, err := p.client.Do(req)
	if failed := (*url.Error)(nil); errors.As(err, &failed) {
		return fmt.Errorf("%s: %w", of.Address, failed.Err)
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch resp.StatusCode {
	case http.StatusOK:
		return json.NewDecoder(io.LimitReader(resp.Body, largestCut)).Decode(into)
	case http.StatusServiceUnavailable:
		why, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<10))
		return fmt.Errorf("%s: %q", of.Address, why[:max(len(why)-1, 0)])
	}
	return fmt.Errorf("%s runs no follower (%s): it may be promoted", of.Address, resp.Status)
}
