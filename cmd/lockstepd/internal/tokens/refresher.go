package tokens

import (
	"context"
	"fmt"
	"time"
)

// backoff is the wait between retries. It doubles with each failure.
type backoff struct{ first, limit time.Duration }

// minBackoff keeps a setting of 0 from flooding the provider.
const minBackoff = 10 * time.Millisecond

// after returns the wait that follows previous, which is 0 at the first failure.
func (b backoff) after(previous time.Duration) time.Duration {
	return max(min(max(2*previous, b.first), b.limit), minBackoff)
}

// refresher fetches one thing again and again, and retries without limit.
type refresher struct {
	what string // for the log
	// fetch returns the time until the next fetch.
	fetch   func(context.Context) (time.Duration, error)
	backoff backoff
	demand  chan struct{} // a value brings the next fetch forward
	minGap  time.Duration // between a fetch and one on demand, whatever clients send
	tried   chan struct{} // closed after the first fetch
}

func newRefresher(
	what string, b backoff, fetch func(context.Context) (time.Duration, error),
) *refresher {
	return &refresher{
		what: what, fetch: fetch, backoff: b, minGap: time.Second,
		demand: make(chan struct{}, 1), tried: make(chan struct{}),
	}
}

// warnEvery limits the warnings of one outage.
const warnEvery = time.Minute

func (r *refresher) run(ctx context.Context, log Log) {
	var retry time.Duration // 0: the latest fetch has succeeded
	var warned time.Time
	for isFirst := true; ; isFirst = false {
		wait, err := r.fetch(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			if retry == 0 || time.Since(warned) >= warnEvery {
				warned = time.Now()
				log(true, fmt.Sprintf("failed to fetch %s, retrying: %v", r.what, err))
			}
			retry = r.backoff.after(retry)
			wait = retry
		case retry > 0:
			retry = 0
			log(false, fmt.Sprintf("fetched %s after retries", r.what))
		}
		if isFirst {
			close(r.tried)
		}
		r.pause(ctx, wait)
	}
}

func (r *refresher) pause(ctx context.Context, wait time.Duration) {
	due, earliest := time.After(wait), time.After(r.minGap)
	var demand chan struct{} // nil until earliest
	for {
		select {
		case <-earliest:
			demand = r.demand
			continue
		case <-demand:
		case <-due:
		case <-ctx.Done():
		}
		return
	}
}

// hurry requests a fetch that begins after the call.
func (r *refresher) hurry() {
	select {
	case r.demand <- struct{}{}:
	default:
	}
}
