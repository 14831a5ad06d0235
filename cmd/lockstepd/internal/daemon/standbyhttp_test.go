package daemon

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/admin/standby"
)

func TestAStartingFollowerDoesNotResetTheOvertakenOffsets(t *testing.T) {
	f := &follower{}
	scrape := func() string {
		w := httptest.NewRecorder()
		f.handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		return w.Body.String()
	}
	got := scrape()
	if strings.Contains(got, overtakenMetric) || !strings.Contains(got, "cut_age_seconds +Inf") {
		t.Errorf("without a state:\n%s", got)
	}
	f.state.Store(&standby.State{Status: standby.Status{Overtaken: 7}})
	if got := scrape(); !strings.Contains(got, overtakenMetric+" 7") {
		t.Errorf("with a state:\n%s", got)
	}
}
