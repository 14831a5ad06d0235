package daemon

import (
	"fmt"
	"net/http"
	"net/http/pprof"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// maxProfileTime bounds the parameter seconds. Package pprof adds that time to httpWriteTimeout.
const maxProfileTime = 5 * time.Minute

// profiles serves Go's profiles on the HTTP port. They hold stacks and counts, but neither records
// nor settings. Go's other routes are absent: the command line may have a password.
type profiles struct {
	isEnabled atomic.Bool // http.profiles.enable
}

func (p *profiles) register(mux *http.ServeMux) {
	mux.Handle("GET /debug/pprof/profile", p.guard(http.HandlerFunc(pprof.Profile)))
	for _, name := range []string{"allocs", "goroutine", "heap"} {
		mux.Handle("GET /debug/pprof/"+name, p.guard(pprof.Handler(name)))
	}
}

// guard serves one request at a time, because each takes memory outside the budget.
func (p *profiles) guard(profile http.Handler) http.HandlerFunc {
	var running sync.Mutex
	return func(w http.ResponseWriter, r *http.Request) {
		const most = int64(maxProfileTime / time.Second)
		seconds, _ := strconv.ParseInt(r.FormValue("seconds"), 10, 64) // pprof handles other text
		switch {
		case !p.isEnabled.Load():
			http.Error(w, "profiles are off: set http.profiles.enable=true", http.StatusForbidden)
		case seconds > most:
			http.Error(w, fmt.Sprintf("seconds is %d; the limit is %d", seconds, most),
				http.StatusBadRequest)
		case !running.TryLock():
			http.Error(w, "another request is taking this profile", http.StatusTooManyRequests)
		default:
			defer running.Unlock()
			profile.ServeHTTP(w, r)
		}
	}
}
