package daemon

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/internal/base/release"
	"github.com/lockstep/lockstep/metrics"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
)

const (
	// While busyWriters responses are being written, a further scrape gets the latest page if that
	// is younger than busyPageAge. Otherwise each slow client would keep its own page in memory.
	busyWriters = 4
	busyPageAge = 15 * time.Second
)

// scraper serves /metrics. Concurrent scrapes share one measurement and one compressed page.
type scraper struct {
	pages   coalescer[*metricsPage]
	latest  atomic.Pointer[metricsPage]
	writers atomic.Int32
}

type metricsPage struct {
	gzipped []byte // in Prometheus' text format
	made    time.Time
}

func newScraper(gather func() []*dto.MetricFamily) *scraper {
	s := &scraper{}
	s.pages.compute = func() *metricsPage {
		page := renderMetrics(gather())
		s.latest.Store(page)
		return page
	}
	return s
}

func renderMetrics(families []*dto.MetricFamily) *metricsPage {
	var page bytes.Buffer
	zipper, _ := gzip.NewWriterLevel(&page, gzip.BestSpeed) // fails only for a wrong level
	for _, f := range families {
		_, err := expfmt.MetricFamilyToText(zipper, f)
		invariant.Check(err == nil, "encoding metric %s: %v", f.GetName(), err)
	}
	zipper.Close() // into memory
	return &metricsPage{page.Bytes(), time.Now()}
}

// ServeHTTP implements http.Handler.
func (s *scraper) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	page := s.latest.Load()
	if s.writers.Load() < busyWriters || time.Since(page.made) > busyPageAge {
		next := s.pages.join()
		<-next.done
		page = next.result
	}
	s.writers.Add(1)
	defer s.writers.Add(-1)
	w.Header().Set("Content-Type", string(expfmt.NewFormat(expfmt.TypeTextPlain)))
	w.Header().Set("Vary", "Accept-Encoding")
	var body io.Reader = bytes.NewReader(page.gzipped)
	if acceptsGzip(r.Header.Get("Accept-Encoding")) {
		w.Header().Set("Content-Encoding", "gzip")
	} else {
		body, _ = gzip.NewReader(body) // of this process's own output
	}
	_, _ = io.Copy(w, body) // the client may have disconnected
}

func acceptsGzip(header string) bool {
	for coding := range strings.SplitSeq(strings.ReplaceAll(strings.ToLower(header), " ", ""), ",") {
		if name, weight, _ := strings.Cut(coding, ";q="); name == "gzip" {
			q, err := strconv.ParseFloat(weight, 64)
			return err != nil || q > 0
		}
	}
	return false
}

// sampler collects a node's metrics. Only one call of gather runs at a time.
type sampler struct {
	monitor  *monitor
	limits   metrics.Limits
	process  *prometheus.Registry
	measures *coalescer[*core.Measure]
	rates    metrics.Meter
	warned   map[string]bool // keys of limits that were exceeded
}

func newSampler(m *monitor) *sampler {
	limit := func(key string) int {
		text, _ := m.node.cfg.Value(key)
		n, err := strconv.Atoi(strings.TrimSpace(text))
		invariant.Check(err == nil && n >= 0, "%s=%s passed validation", key, text)
		return n
	}
	s := &sampler{monitor: m, process: prometheus.NewRegistry(), warned: map[string]bool{}}
	s.limits.Partitions = limit("metrics.max.partitions")
	s.limits.GroupPartitions = limit("metrics.max.group.partitions")
	s.process.MustRegister(collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	s.measures = onLoop(m, func(b *core.Broker, done func(*core.Measure)) {
		done(b.MeasureWithin(s.limits.GroupPartitions))
	})
	return s
}

func (s *sampler) gather() []*dto.MetricFamily {
	process, err := s.process.Gather()
	if err != nil {
		s.monitor.node.logf(levelWarn, "/metrics lacks metrics of the process: %v", err)
	}
	return append(s.sample().Families(s.limits), process...)
}

// sample measures the node, or returns nil if its loop does not respond.
func (s *sampler) sample() *metrics.Sample {
	measure, ok := s.measures.join().wait(loopPatience)
	if !ok {
		return nil
	}
	s.warnOnce("metrics.max.group.partitions", s.limits.GroupPartitions, "groups",
		measure.OmittedGroups+measure.OmittedShareGroups)
	s.warnOnce("metrics.max.partitions", s.limits.Partitions, "partitions",
		len(measure.Partitions)+len(measure.Leaderless)-s.limits.Partitions)
	m := s.monitor
	sample := &metrics.Sample{
		Measure: measure, Host: readHost(), Ends: s.endOffsets(measure),
		Rates:        s.rates.Rates(time.Since(m.began), m.node.loop.Busy(), measure.Raft),
		MemoryBudget: m.node.budget.Total, NotConnectable: m.node.dials.Failing(),
		Version: release.Version(),
	}
	for _, share := range m.node.budget.Shares() {
		u := share.Usage()
		sample.MemoryShares = append(sample.MemoryShares, metrics.MemoryShare{
			Name: u.Name, Used: u.Used, Limit: u.Limit, Waiting: u.Waiting, Closed: u.Closed,
		})
	}
	return sample
}

func (s *sampler) warnOnce(key string, limit int, kind string, omitted int) {
	if omitted > 0 && !s.warned[key] {
		s.warned[key] = true
		s.monitor.node.logf(levelWarn, "/metrics omits %d %s because of %s=%d; "+
			"lockstep_metrics_omitted has the current number", omitted, kind, key, limit)
	}
}

// endOffsets requests from other brokers the end offsets that the lag of groups needs.
func (s *sampler) endOffsets(of *core.Measure) []core.EndOffset {
	unknown := metrics.Unknown(of)
	if len(unknown) == 0 {
		return nil
	}
	ends, _ := onLoop(s.monitor, func(b *core.Broker, done func([]core.EndOffset)) {
		b.EndOffsets(unknown, done)
	}).join().wait(endsPatience)
	return ends
}
