package daemon

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestProfileIsTakenByOneRequestAtATime(t *testing.T) {
	var p profiles
	p.isEnabled.Store(true)
	var handler http.Handler
	status := func() int {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
		return w.Code
	}
	meanwhile := 0
	handler = p.guard(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		meanwhile = status()
	}))
	for range 2 {
		if got := status(); got != http.StatusOK || meanwhile != http.StatusTooManyRequests {
			t.Errorf("status %d, and %d for a request meanwhile", got, meanwhile)
		}
	}
}
