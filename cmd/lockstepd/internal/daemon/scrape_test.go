package daemon

import (
	"compress/gzip"
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/metrics"
	dto "github.com/prometheus/client_model/go"
)

func TestConcurrentCallersShareTheNextRun(t *testing.T) {
	began, release, runs := make(chan struct{}, 2), make(chan struct{}), 0
	c := &coalescer[int]{compute: func() int {
		began <- struct{}{}
		<-release
		runs++
		return runs
	}}
	first := c.join()
	<-began
	if _, ok := first.wait(0); ok {
		t.Error("a run that has not ended has a result")
	}
	var later []*run[int]
	for range 100 {
		later = append(later, c.join())
	}
	close(release)
	for _, r := range later {
		if <-r.done; r.result != 2 {
			t.Fatalf("a caller that came during run 1 got the result of run %d", r.result)
		}
	}
}

func countingScraper(gathered *int) *scraper {
	return newScraper(func() []*dto.MetricFamily {
		*gathered++
		return (*metrics.Sample)(nil).Families(metrics.Limits{})
	})
}

func TestSlowScrapesShareOnePage(t *testing.T) {
	gathered := 0
	s := countingScraper(&gathered)
	expect := func(want int, why string) {
		t.Helper()
		s.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", "/metrics", nil))
		if gathered != want {
			t.Errorf("%s: %d measurements, want %d", why, gathered, want)
		}
	}
	expect(1, "first scrape")
	expect(2, "second scrape")
	s.writers.Store(busyWriters)
	expect(2, "with slow clients")
	page := s.latest.Load()
	page.made = page.made.Add(-2 * busyPageAge)
	expect(3, "with slow clients and an old page")
}

func TestScrapeIsCompressedIfTheClientAcceptsIt(t *testing.T) {
	s := countingScraper(new(0))
	for accepted, compressed := range map[string]bool{
		"": false, "gzip": true, "br, GZIP; q=0.5": true, "gzip;q=0": false, "zstd": false,
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "/metrics", nil)
		r.Header.Set("Accept-Encoding", accepted)
		s.ServeHTTP(w, r)
		if got := w.Header().Get("Content-Encoding"); (got == "gzip") != compressed {
			t.Fatalf("%q: Content-Encoding is %q", accepted, got)
		}
		var body io.Reader = w.Body
		if compressed {
			body, _ = gzip.NewReader(body)
		}
		text, err := io.ReadAll(body)
		if err != nil || !strings.HasSuffix(string(text), "\nlockstep_node_responsive 0\n") {
			t.Errorf("%q: %q, %v", accepted, text, err)
		}
	}
}
