package appfuzz

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// pointQueue gives the runs of a sweep their points, the likeliest first. It grows as they show the
// application's reactions. Any goroutine outside a bubble of testing/synctest may use it.
type pointQueue struct {
	began, ends time.Time

	mu       sync.Mutex
	planner  *planner
	waiting  []*point // by rank
	visiting int
	changed  chan struct{} // is closed when a visit ends
	coverage Coverage
}

// Coverage is what a sweep has tried.
type Coverage struct {
	Points  Tally   `json:"points"`
	Pairs   Tally   `json:"pairs"`
	Seconds float64 `json:"seconds"`
	// IsOutOfTime: the time limit has ended the sweep, and not a failure.
	IsOutOfTime bool `json:"outOfTime,omitempty"`
}

// Tally counts the points or the pairs that are known. A point that is not tried may hide others.
type Tally struct {
	All     int `json:"all"`
	Reached int `json:"reached"` // all of their faults have hit
	// NotReached were tried, but the application sent no request that the fault could hit.
	NotReached []string `json:"notReached,omitempty"`
	NotTried   []string `json:"notTried,omitempty"`
}

func newPointQueue(m *planner, budget time.Duration) *pointQueue {
	q := &pointQueue{began: time.Now(), planner: m, changed: make(chan struct{})}
	q.ends = q.began.Add(budget)
	q.add(m.first())
	return q
}

func (c *Coverage) tallyOf(p *point) *Tally {
	if p.isPair {
		return &c.Pairs
	}
	return &c.Points
}

func (q *pointQueue) add(points []*point) {
	for _, p := range points {
		q.coverage.tallyOf(p).All++
	}
	q.waiting = append(q.waiting, points...)
	slices.SortStableFunc(q.waiting, func(a, b *point) int { return cmp.Compare(a.rank, b.rank) })
}

// take removes a point of the lowest rank, if possible a preferred point. The caller holds the lock.
func (q *pointQueue) take(isPreferred func(*point) bool, orAny bool) *point {
	if len(q.waiting) == 0 || time.Now().After(q.ends) {
		return nil
	}
	i := slices.IndexFunc(q.waiting, isPreferred)
	if i < 0 || q.waiting[i].rank > q.waiting[0].rank {
		if i = 0; !orAny {
			return nil
		}
	}
	p := q.waiting[i]
	q.waiting = slices.Delete(q.waiting, i, i+1)
	q.visiting++
	return p
}

// takeInRun returns a point for a running application, or nil if a new run has a better one.
func (q *pointQueue) takeInRun() *point {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.take(func(p *point) bool { return !p.needsNewRun() }, false)
}

// takeForRun waits for the first point of a run. It returns nil when the sweep is over.
func (q *pointQueue) takeForRun(ctx context.Context) *point {
	for ctx.Err() == nil {
		q.mu.Lock()
		p, changed := q.take((*point).needsNewRun, true), q.changed
		isOver := q.visiting == 0 || time.Now().After(q.ends)
		q.mu.Unlock()
		if p != nil || isOver {
			return p
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil
}

// finish ends a visit. reaction has the requests after the fault; it is nil if the point has
// failed.
func (q *pointQueue) finish(p *point, isReached bool, reaction *reaction) {
	q.mu.Lock()
	defer q.mu.Unlock()
	p.isReached = isReached
	if t := q.coverage.tallyOf(p); isReached {
		t.Reached++
	} else {
		t.NotReached = append(t.NotReached, p.String())
	}
	if isReached && reaction != nil && !p.hasReaction {
		p.hasReaction = true
		q.add(q.planner.after(p, reaction))
	}
	q.endVisit()
}

// putBack ends a visit that has no result.
func (q *pointQueue) putBack(p *point) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = slices.Insert(q.waiting, 0, p)
	q.endVisit()
}

// again takes back the visits of some points, because their run has ended without its last check.
func (q *pointQueue) again(points []*point) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, p := range points {
		if p.isReached {
			q.coverage.tallyOf(p).Reached--
			q.waiting = slices.Insert(q.waiting, 0, p)
		}
	}
}

func (q *pointQueue) endVisit() {
	q.visiting--
	close(q.changed)
	q.changed = make(chan struct{})
}

// progress estimates the time left from the rate so far.
func (q *pointQueue) progress() string {
	q.mu.Lock()
	defer q.mu.Unlock()
	points, pairs := &q.coverage.Points, &q.coverage.Pairs
	tried := func(t *Tally) int { return t.Reached + len(t.NotReached) }
	left := max(time.Until(q.ends), 0)
	if done := time.Duration(tried(points) + tried(pairs)); done > 0 {
		left = min(left, time.Since(q.began)/done*time.Duration(len(q.waiting)+q.visiting))
	}
	text := fmt.Sprintf("sweep: %d of %s and %d of %s tried", tried(points),
		count(points.All, "point"), tried(pairs), count(pairs.All, "pair"))
	if len(q.waiting) == 0 || left == 0 {
		return text + ", " + fmt.Sprint(q.visiting) + " under way"
	}
	return text + ", about " + max(left.Round(5*time.Second), 5*time.Second).String() + " left"
}

// result is for a time at which no run is under way.
func (q *pointQueue) result() *Coverage {
	c := &q.coverage
	c.Points.NotTried, c.Pairs.NotTried = nil, nil
	for _, p := range q.waiting {
		c.tallyOf(p).NotTried = append(c.tallyOf(p).NotTried, p.String())
	}
	slices.Sort(c.Points.NotReached)
	slices.Sort(c.Pairs.NotReached)
	c.Seconds = time.Since(q.began).Round(time.Millisecond).Seconds()
	c.IsOutOfTime = len(q.waiting) > 0 && time.Now().After(q.ends)
	return c
}

// String is the coverage in a few lines. The JSON has all names.
func (c *Coverage) String() string {
	const mostNames = 6
	text := fmt.Sprintf("sweep: %d of %s and %d of %s in %s\n", c.Points.Reached,
		count(c.Points.All, "point"), c.Pairs.Reached, count(c.Pairs.All, "pair"),
		time.Duration(c.Seconds*float64(time.Second)).Round(time.Second))
	if names := c.Points.NotReached; names != nil {
		text += "    not reached: " + some(names, mostNames) + "\n"
	}
	if points, pairs := len(c.Points.NotTried), len(c.Pairs.NotTried); points+pairs > 0 {
		why := "the search has ended"
		if c.IsOutOfTime {
			why = "the sweep's time is up"
		}
		text += fmt.Sprintf("    not tried, because %s: %s and %s\n", why, count(points, "point"),
			count(pairs, "pair"))
	}
	return text
}
