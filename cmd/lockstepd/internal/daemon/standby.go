package daemon

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	sd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/lockstep/lockstep/internal/admin/standby"
	"github.com/lockstep/lockstep/internal/base/terminal"
)

const (
	standbyPace    = time.Second
	standbyReserve = 64 << 20        // bytes that stay free in each log directory
	restartAfter   = 5 * time.Second // after a failure of the disk, or of the first contact
	// A failure is logged when cuts have stopped for stalledAfter, and then every repeatEvery.
	stalledAfter = 10 * time.Second
	repeatEvery  = time.Minute
)

// Standby is a follower to run in this process.
type Standby struct {
	Config *config.Config
	Layout standby.Layout
	// Source returns the access to the source. Its requests fail when ctx ends.
	Source func(ctx context.Context) backup.Options
	// Explain adds to an error of the source what the operator can do.
	Explain func(error) error
}

// follower runs standby.Follow, and tells the operator how it goes.
type follower struct {
	Standby
	log    *Logger
	memory processMemory
	state  atomic.Pointer[standby.State] // nil before the first

	copied    atomic.Int64 // bytes
	expected  atomic.Int64 // the size of the source, if it is known
	lastError atomic.Pointer[string]

	warnedAt time.Time // of the last line about missing cuts; zero: they are not missing
}

// Follow runs the follower of a standby until a signal or a promotion ends it.
func Follow(s Standby, log *Logger) (code int, isPromoted bool) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	signal.Ignore(syscall.SIGPIPE)
	f := &follower{Standby: s, log: log, memory: limitMemory([]*config.Config{s.Config}, log)}
	f.memory.limitDecompression(s.Config)
	closeHTTP, err := f.listen()
	if err != nil {
		log.Fatal(err)
		return terminal.ExitFailed, false
	}
	defer closeHTTP()
	_, _ = sd.SdNotify(false, sd.SdNotifyReady)
	watching, stopWatching := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { f.watch(watching) })
	err = f.run(ctx)
	stopWatching()
	watcher.Wait()
	switch {
	case errors.Is(err, standby.ErrPromoted):
		log.printf(levelInfo, "%v: the follower ends, and the node can start", err)
		return terminal.ExitOK, true
	case err != nil:
		log.Fatal(f.Explain(err))
		return terminal.ExitFailed, false
	}
	log.printf(levelInfo, "the follower has shut down")
	return terminal.ExitOK, false
}

// run repeats standby.Follow after pauses and failures.
func (f *follower) run(ctx context.Context) error {
	for {
		for IsPaused(f.Config) && sleep(ctx, pausePoll) {
		}
		if ctx.Err() != nil {
			return nil
		}
		isInterrupted, err := f.followUntilPause(ctx)
		switch {
		case errors.Is(err, standby.ErrPromoted):
			return err
		case isInterrupted:
			if ctx.Err() == nil {
				f.log.printf(levelInfo, "paused for another lockstepd standby command")
			}
			continue
		case errors.Is(err, standby.ErrHalfPromoted): // the process stays, for a promote in its container
		case seam.IsPermanent(err), errors.Is(err, seam.ErrInUse) && f.state.Load() == nil:
			return err
		}
		text := f.Explain(err).Error()
		if last := f.lastError.Swap(&text); last == nil || *last != text {
			f.log.printf(levelError, "cannot follow: %s. Retrying every %s", text, restartAfter)
		}
		for end := time.Now().Add(restartAfter); time.Now().Before(end) && !IsPaused(f.Config) &&
			sleep(ctx, pausePoll); {
		}
	}
}

// sleep returns false if ctx has ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

func (f *follower) followUntilPause(ctx context.Context) (isInterrupted bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		for !IsPaused(f.Config) && sleep(ctx, pausePoll) {
		}
		cancel()
	}()
	node, release, err := OpenStandby(ctx, f.Config)
	if err != nil {
		return false, err
	}
	defer release()
	node.Memory = coreMemory(f.memory.budgetOf(f.Config), 0)
	source, before := f.Source(ctx), f.copied.Load()
	source.Progress = func(written, all int64) {
		now := before + written
		for old := f.copied.Load(); old < now && !f.copied.CompareAndSwap(old, now); {
			old = f.copied.Load()
		}
		f.expected.Store(all)
	}
	err = standby.Follow(standby.FollowOptions{
		Node: node, Layout: f.Layout, Source: source, Reserve: standbyReserve, Pace: standbyPace,
		Publish: f.onState,
		Warn:    func(text string) { f.log.printf(levelError, "%s", text) },
	})
	return ctx.Err() != nil, err
}

// onState logs what is new in a state.
func (f *follower) onState(s *standby.State) {
	f.lastError.Store(nil)
	was := f.state.Swap(s)
	if was == nil {
		f.log.printf(levelInfo, "node %d is a standby of cluster %s, in %s", s.Node, s.Source,
			f.Config.LogDir)
		was = &standby.State{Status: standby.Status{Overtaken: s.Overtaken}}
	}
	if s.Conflict != "" && was.Conflict == "" {
		f.log.printf(levelError, "%s", conflictText(s.Conflict))
	}
	if s.Overtaken > was.Overtaken {
		f.log.printf(levelError, "retention or DeleteRecords has overtaken the standby: %s. The next "+
			"cut begins after them", s.LastOvertaken)
	}
	for _, warning := range s.Warnings {
		if !slices.Contains(was.Warnings, warning) {
			f.log.printf(levelWarn, "%s", warning)
		}
	}
	if k := s.Find(s.Common); k != nil && was.Common == 0 {
		f.log.printf(levelInfo, "the standby can be promoted: cut %d is as of %s", k.ID,
			k.Taken.Format(time.RFC3339))
	}
}

// conflictText tells the operator what a conflict means.
func conflictText(conflict string) string {
	return fmt.Sprintf("stopped following, to keep the last cut. The source contradicts it in %s. "+
		"Promote the standby to get the records of that cut, or drop them with lockstepd standby "+
		"resume", conflict)
}

// cutAge is false if the standby has no cut.
func (f *follower) cutAge() (age time.Duration, ok bool) {
	if s := f.state.Load(); s != nil && s.Common != 0 {
		return time.Since(s.Find(s.Common).Taken), true
	}
	return 0, false
}

// watch logs the progress of the first copy, and why there are no new cuts.
func (f *follower) watch(ctx context.Context) {
	for copied := int64(0); sleep(ctx, stalledAfter/2); {
		s, before := f.state.Load(), copied
		copied = f.copied.Load()
		switch age, hasCut := f.cutAge(); {
		case s == nil || f.lastError.Load() != nil || IsPaused(f.Config):
		case hasCut && age < stalledAfter:
			if !f.warnedAt.IsZero() {
				f.log.printf(levelInfo, "the standby has caught up: its last cut is %.1f s old", age.Seconds())
			}
			f.warnedAt = time.Time{}
		case !hasCut && s.Failure == "" && copied > before:
			all := max(copied, f.expected.Load())
			f.log.printf(levelInfo, "copied %d of about %d MB", copied>>20, all>>20)
		case time.Since(f.warnedAt) >= repeatEvery:
			f.warnedAt = time.Now()
			f.log.printf(levelWarn, "%s: %s", describeAge(age, hasCut), WhyNoCut(&s.Status))
		}
	}
}

func describeAge(age time.Duration, hasCut bool) string {
	if !hasCut {
		return "the standby has no cut yet"
	}
	return fmt.Sprintf("the last cut is %s old", age.Round(time.Second))
}

// WhyNoCut says what a node knows about the lack of a new common cut.
func WhyNoCut(s *standby.Status) string {
	switch {
	case s.Conflict != "":
		return conflictText(s.Conflict)
	case s.Failure != "":
		return s.Failure
	case s.PeerFailure != "":
		return s.PeerFailure
	}
	return "a node is still copying, or waits for the source: see lockstepd standby status"
}
