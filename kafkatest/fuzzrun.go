package kafkatest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
)

// runner runs the test of Fuzz.
type runner struct {
	parent   *testing.T
	test     func(T, *Cluster)
	options  []Option
	inBubble bool
	isAlone  bool // no other run is in parallel
}

// skipped is the error of a run that called Skip.
type skipped string

func (s skipped) Error() string { return string(s) }

// gracePeriod is how long a test may take to return after its context has ended. Go cannot kill a
// goroutine, so the runner then leaves it behind.
const gracePeriod = 10 * time.Second

// run implements appfuzz.Test.
func (r *runner) run(ctx context.Context, trial appfuzz.Trial) (appfuzz.Outcome, error) {
	if r.inBubble {
		return r.runInBubble(ctx, trial)
	}
	return r.runHere(trial, func() bool { return ctx.Err() == nil })
}

// runInBubble watches the bubble from outside, by the real clock.
func (r *runner) runInBubble(ctx context.Context, trial appfuzz.Trial) (appfuzz.Outcome, error) {
	var (
		out     appfuzz.Outcome
		err     error
		stalls  stallDetector
		stopped atomic.Bool // a bubble must not use a context from outside
		done    = make(chan struct{})
	)
	defer context.AfterFunc(ctx, func() { stopped.Store(true) })()
	go func() {
		defer close(done)
		defer ignoreLeftGoroutines()
		synctest.Test(r.parent, func(*testing.T) {
			stalls.bubble.Store(currentBubble())
			out, err = r.runHere(trial, func() bool {
				stalls.ticks.Add(1)
				return !stopped.Load()
			})
			time.Sleep(time.Minute) // goroutines of closed clients may still wait for a timer
		})
	}()
	watch := time.NewTicker(stallPoll)
	defer watch.Stop()
	for {
		select {
		case <-done:
			return out, err
		case <-watch.C:
		}
		stall := stalls.poll()
		if stall == nil && stalls.stillFor() >= 2*stallLimit { // Timeout is by the bubble's clock
			stall = fmt.Errorf(clockStopped+": a goroutine loops", stalls.stillFor())
		}
		if stall != nil {
			return appfuzz.Outcome{}, fmt.Errorf("seed %d: %w", trial.Seed, stall)
		}
	}
}

// ignoreLeftGoroutines recovers from synctest's panic about goroutines that outlive their test. A
// run that called Fatal or timed out often has some.
func ignoreLeftGoroutines() {
	if p := recover(); p != nil && !strings.HasPrefix(fmt.Sprint(p), "deadlock") {
		panic(p)
	}
}

// runHere runs the test until it returns, until its timeout, or until isWanted reports false.
func (r *runner) runHere(trial appfuzz.Trial, isWanted func() bool) (appfuzz.Outcome, error) {
	t := newRunT(r.parent, r.isAlone)
	var c *Cluster
	<-t.spawn(func() {
		c = Start(t, slices.Concat(r.options, []Option{Seed(trial.Seed), func(o *options) {
			o.observer, o.fuzz.waitTimeout = trial.Observer, trial.WaitTimeout
		}})...)
	})
	if c == nil {
		return appfuzz.Outcome{}, fmt.Errorf("%s", strings.TrimPrefix(t.reason, "kafkatest: "))
	}
	began := time.Now()
	done := t.run(func() { r.test(t, c) })
	isDone := wait(done, trial.Timeout, isWanted)
	out, skip := t.outcome()
	out.Took = time.Since(began)
	if !isDone && out.Failure == "" {
		out.Failure = fmt.Sprintf("timed out after %s", trial.Timeout)
	}
	t.cancel()
	recording, err := c.server.Stop()
	wait(done, gracePeriod, func() bool { return true })
	if err != nil {
		return out, fmt.Errorf("seed %d: the cluster failed, not the test: %w", trial.Seed, err)
	}
	out.Recording = recording
	return out, skip
}

// wait reports whether done was closed before the timeout, and while isWanted held.
func wait(done <-chan struct{}, timeout time.Duration, isWanted func() bool) bool {
	limit, tick := time.NewTimer(timeout), time.NewTicker(250*time.Millisecond)
	defer limit.Stop()
	defer tick.Stop()
	for isWanted() {
		select {
		case <-done:
			return true
		case <-limit.C:
			return false
		case <-tick.C:
		}
	}
	return false
}
