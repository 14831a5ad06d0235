package wall_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/benbjohnson/clock"

	"github.com/lockstep/lockstep/scheduler/wall"
)

func TestBlockedIOStopsNeitherTurnsNorTimersNorOtherIO(t *testing.T) {
	l := start(t, clock.NewMock(), wall.Options{})
	began, release, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
	defer close(release)
	l.Post(func() {
		l.RunIO(func() func() {
			close(began)
			<-release
			return nil
		})
	})
	<-began
	l.Post(func() {
		l.AfterFunc(0, func() {
			l.RunIO(func() func() { return func() { close(ended) } })
		})
	})
	<-ended
}

func TestTurnsContinueWithinTheIOPatience(t *testing.T) {
	clk := clock.NewMock()
	l := start(t, clk, wall.Options{IOPatience: 2 * time.Minute})
	began, release, turned := make(chan struct{}), make(chan struct{}), make(chan struct{})
	defer close(release)
	l.Post(func() {
		l.RunIO(func() func() {
			close(began)
			<-release
			return nil
		})
	})
	<-began
	clk.Add(time.Minute)
	l.Post(func() { l.Post(func() { close(turned) }) }) // the loop reads the clock for the first
	select {
	case <-turned:
	case <-time.After(time.Minute):
		t.Error("the turns stopped after half of the patience")
	}
}

func TestHungIOStopsTheTurnsUntilItReturns(t *testing.T) {
	clk := clock.NewMock()
	l := start(t, clk, wall.Options{})
	began, release, noticed := make(chan struct{}), make(chan struct{}), make(chan struct{})
	l.Post(func() {
		l.RunIO(func() func() {
			close(began)
			<-release
			return nil
		})
	})
	<-began
	clk.Add(time.Minute)
	turned := make(chan struct{})
	l.Post(func() { // the loop reads the clock for this turn
		l.Post(func() { close(turned) })
		close(noticed)
	})
	<-noticed
	select {
	case <-turned:
		t.Error("a turn ran while a job had hung for a minute")
	case <-time.After(50 * time.Millisecond):
	}
	close(release)
	<-turned
}

func TestIORunsWhileTheLoopIsNeverIdle(t *testing.T) {
	l := start(t, clock.NewMock(), wall.Options{})
	var again func()
	again = func() { l.Post(again) }
	l.Post(again)
	ended := make(chan struct{})
	l.Post(func() { l.RunIO(func() func() { return func() { close(ended) } }) })
	<-ended
}

func TestEveryJobOfManySendersIsCompletedOnTheLoop(t *testing.T) {
	l := start(t, clock.New(), wall.Options{})
	const senders, each, jobsPerTurn = 8, 500, 11
	var completed int // unguarded: the race detector checks that completions are turns
	var sending sync.WaitGroup
	turn := func() {
		for range jobsPerTurn {
			l.RunIO(func() func() { return func() { completed++ } })
		}
	}
	for s := range senders {
		post := []func(func()){l.Post, l.PostAndRun}[s%2]
		sending.Go(func() {
			for range each {
				post(turn)
			}
		})
	}
	sending.Wait()
	l.Do(func() {})
	if want := senders * each * jobsPerTurn; completed != want {
		t.Errorf("%d completions, want %d", completed, want)
	}
}

func TestRunReturnsAfterAllIOAndDropsItsCompletions(t *testing.T) {
	l := wall.New(clock.NewMock(), wall.Options{})
	const jobs = 100
	var ran atomic.Int32
	l.Post(func() {
		for range jobs {
			l.RunIO(func() func() {
				ran.Add(1)
				return func() { t.Error("a turn after Stop") }
			})
		}
		l.Stop()
	})
	l.Run(context.Background())
	if ran.Load() != jobs {
		t.Errorf("%d of %d jobs ran", ran.Load(), jobs)
	}
}
