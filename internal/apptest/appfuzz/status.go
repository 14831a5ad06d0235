package appfuzz

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/procgroup"
)

// silenceLimit is the longest time for which a search prints nothing.
const silenceLimit = 15 * time.Second

// Status is what the run of an application is doing.
type Status struct {
	Point string // of a sweep; may be empty
	// WaitsFor is a noun phrase, such as "the end of a fault".
	WaitsFor         string
	Waited, Patience time.Duration // 0: the wait has no limit of this kind
	// IsIdle: the application has started, and gets all the CPU time that it wants.
	IsIdle bool
}

// statusBoard has the runs that are under way. It admits further runs, and describes the waits.
type statusBoard struct {
	workers int

	mu       sync.Mutex
	admitted int
	runs     []*runStatus
	headline func() string // may be nil
}

type runStatus struct {
	Status
	name             string
	began, waitsFrom time.Time
}

// admit waits until another run may start, and reports false if ctx ends first. A run of an
// application mostly waits, so more than workers of them start while the machine has room.
func (b *statusBoard) admit(ctx context.Context) bool {
	for !b.tryAdmit() {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(100 * time.Millisecond):
		}
	}
	return true
}

func (b *statusBoard) tryAdmit() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	busy := b.admitted
	for _, r := range b.runs {
		if r.IsIdle {
			busy--
		}
	}
	if b.admitted >= b.workers && (busy >= runtime.GOMAXPROCS(0) || !procgroup.HasSpareMemory()) {
		return false
	}
	b.admitted++
	return true
}

func (b *statusBoard) release() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.admitted--
}

// add lists a run until remove.
func (b *statusBoard) add(name string) *runStatus {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := &runStatus{Status{WaitsFor: "the end of the test"}, name, time.Now(), time.Now()}
	b.runs = append(b.runs, r)
	return r
}

func (b *statusBoard) set(r *runStatus, s Status) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if s.WaitsFor != r.WaitsFor {
		r.waitsFrom = time.Now()
	}
	r.Status = s
}

// waited is by the wall clock for a wait that has no limit.
func (r *runStatus) waited(now time.Time) time.Duration {
	if r.Patience == 0 {
		return now.Sub(r.waitsFrom)
	}
	return r.Waited
}

func (b *statusBoard) remove(r *runStatus) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.runs = slices.DeleteFunc(b.runs, func(other *runStatus) bool { return other == r })
}

func (b *statusBoard) setHeadline(f func() string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.headline = f
}

// describe returns the progress of a sweep, and the longest wait unless that is ordinary in a
// sweep.
func (b *statusBoard) describe() (lines []string) {
	const ordinaryWait = 10 * time.Second
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.headline != nil {
		lines = append(lines, b.headline())
	}
	if len(b.runs) == 0 {
		return lines
	}
	now := time.Now()
	r := slices.MaxFunc(b.runs, func(x, y *runStatus) int {
		return cmp.Or(cmp.Compare(x.waited(now), y.waited(now)), y.began.Compare(x.began))
	})
	if lines != nil && r.waited(now) < ordinaryWait {
		return lines
	}
	text := r.String()
	if len(b.runs) > 1 {
		text += fmt.Sprintf(" (%d runs are under way)", len(b.runs))
	}
	return append(lines, text)
}

func (r *runStatus) String() string {
	name := r.name
	if r.Point != "" {
		name = "point " + r.Point
	}
	if r.Patience == 0 {
		return fmt.Sprintf("%s has run for %s, and waits for %s", name,
			time.Since(r.began).Truncate(time.Second), r.WaitsFor)
	}
	return fmt.Sprintf("%s has waited %s of %s for %s", name, r.Waited.Truncate(time.Second),
		r.Patience, r.WaitsFor)
}

// reportInterruption says what the runs were waiting for. The first run that ends calls it.
func (s *search) reportInterruption() {
	for _, line := range s.status.describe() {
		s.report(false, "interrupted: %s", line)
	}
}

// breakSilences reports the status whenever the search has printed nothing for a while.
func (s *search) breakSilences(ctx context.Context) {
	for {
		s.mu.Lock()
		wait := time.Until(s.reportedAt.Add(silenceLimit))
		s.mu.Unlock()
		if wait <= 0 {
			for _, line := range s.status.describe() {
				s.report(true, "%s", line)
			}
			wait = time.Second // there may have been no run
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
}
