package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

var (
	errFailed  = errors.New("a step has failed; after a fix, run make evidence EVIDENCE=--replay")
	errSkipped = errors.New("a step could not run whole, and $CI is set")
)

// runner continues the record of the repository in the working directory.
type runner struct {
	options
	plan      func(commit string) []step
	scorePlan func(commit string) []step
	prepare   string // a command that runs once in each clone
	out       io.Writer

	record     *record
	clone      *clone // of the last step; nil before the first
	hasSkipped bool   // a step could not run whole
}

func (r *runner) run(ctx context.Context) error {
	if len(r.scores) > 0 {
		return r.runScores(ctx)
	}
	if err := r.open(); err != nil {
		return err
	}
	if err := r.checkOptions(); err != nil {
		return err
	}
	if r.again {
		if err := r.repeatOnHead(); err != nil {
			return err
		}
	}
	if !r.isList {
		if err := r.runSteps(ctx); err != nil {
			return err
		}
	}
	for _, e := range r.record.Steps {
		fmt.Fprintf(r.out, "%-14s %s\n", e.Name, e.describe())
	}
	fmt.Fprintln(r.out, r.record.summary())
	if !r.isList && slices.ContainsFunc(r.record.Steps, (*entry).isOpen) {
		return errFailed
	}
	if r.hasSkipped && r.isCI {
		return errSkipped
	}
	return nil
}

// open reads the record. It starts a new one if there is none, or if that of another commit is
// finished and no option refers to it.
func (r *runner) open() error {
	head, err := git("rev-parse", "HEAD")
	if err != nil {
		return err
	}
	err = recorded.Read(recordFile, &r.record)
	if !r.isNew && !errors.Is(err, fs.ErrNotExist) {
		isNamed := r.replay || r.again || r.isList || r.only != nil
		if err != nil || isNamed || r.record.Commit == head || !r.record.isFinished() {
			return err
		}
	}
	last := r.record
	r.record = newRecord(head, r.plan(head))
	if last != nil {
		r.record.Scores = last.Scores
	}
	return nil
}

func (r *runner) repeatOnHead() error {
	head, err := git("rev-parse", "HEAD")
	if err != nil {
		return err
	}
	return r.record.repeatOn(head, r.plan(head), r.only)
}

func (r *runner) checkOptions() error {
	for _, pattern := range slices.Concat(r.only, r.skip) {
		if !slices.ContainsFunc(r.record.Steps, func(e *entry) bool { return e.matches(pattern) }) {
			return fmt.Errorf("there is no step %q: --list prints their names", pattern)
		}
	}
	if (r.skip == nil) != (r.why == "") {
		return errors.New("--skip and --why need each other: the record gives the reason of a skip")
	}
	if r.isNew && (r.replay || r.again) {
		return errors.New("--new would discard the results that --replay and --again need")
	}
	return nil
}

func (e *entry) matches(pattern string) bool { return strings.HasPrefix(e.Name+"-", pattern+"-") }

// wants reports whether this call runs a step. A first result is final unless it is a skip
// without a replay.
func (r *runner) wants(e *entry) bool {
	switch {
	case slices.ContainsFunc(r.skip, e.matches):
		return false
	case r.only != nil && !slices.ContainsFunc(r.only, e.matches):
		return false
	case r.replay:
		return e.isOpen() || e.Outcome == skipped && r.only != nil
	}
	return e.Outcome == pending || e.Outcome == skipped && r.only != nil && e.Replay == nil
}

func (r *runner) runSteps(ctx context.Context) error {
	for _, e := range r.record.Steps {
		if e.Outcome == pending && slices.ContainsFunc(r.skip, e.matches) {
			e.result = result{Outcome: skipped, Summary: r.why}
		}
	}
	if err := r.record.save(r.plan(r.record.Commit)); err != nil {
		return err
	}
	for i := range r.record.Steps {
		e := r.record.Steps[i] // store replaces the other entries
		if !r.wants(e) {
			continue
		}
		if err := r.openClone(ctx, e.Commit); err != nil {
			return err
		}
		fmt.Fprintf(r.out, "step %d of %d: %s\n", i+1, len(r.record.Steps), e.Name)
		if err := errors.Join(r.runStep(ctx, e), r.record.store(i, r.plan(e.Commit))); err != nil {
			return err
		}
		fmt.Fprintf(r.out, "%s: %s\n", e.Name, e.describe())
		r.hasSkipped = r.hasSkipped || e.counted().Outcome == skipped
	}
	return nil
}

func (r *runner) openClone(ctx context.Context, commit string) (err error) {
	if r.clone != nil && (r.replay || r.clone.commit == commit) {
		return nil
	}
	if r.replay {
		commit = "HEAD"
	}
	r.clone, err = newClone(ctx, r.work, commit, r.prepare, r.out)
	return err
}

// runStep records a result. It returns an error only if the whole run must end.
func (r *runner) runStep(ctx context.Context, e *entry) error {
	steps := r.plan(e.Commit)
	i := slices.IndexFunc(steps, func(s step) bool { return s.name == e.Name })
	if i < 0 {
		return fmt.Errorf("the record's step %s no longer exists: use --skip or --new", e.Name)
	}
	s := steps[i]
	measured, err := r.measure(ctx, s, e)
	if err != nil {
		return err
	}
	measured.Build, measured.Hardware = r.clone.commit[:8], recorded.Hardware()
	measured.Date = time.Now().UTC().Format(time.DateOnly)
	if r.replay {
		e.noteReplay(r.clone.commit, measured)
	} else {
		e.result = measured
	}
	if s.writes == "" {
		return nil
	}
	if len(measured.Skips) == 0 { // a skip would remove rows from the page
		err = r.clone.publish(ctx, s.writes)
	}
	return errors.Join(err, r.clone.restore())
}

// measure runs the step's command, or else each case that has failed.
func (r *runner) measure(ctx context.Context, s step, e *entry) (result, error) {
	if len(e.Failures) == 0 {
		return r.measureCommand(ctx, s.name, e.Command, s.read)
	}
	all, passes := result{Outcome: passed}, 0
	for _, f := range e.Failures {
		replay := s.replayOf(f.Case)
		one, err := r.measureCommand(ctx, s.name+"-"+f.Case, replay.command, replay.read)
		if err != nil {
			return result{}, err
		}
		all.Seconds, all.Skips = all.Seconds+one.Seconds, append(all.Skips, one.Skips...)
		switch one.Outcome {
		case passed:
			passes++
		case cutOff:
			all.Outcome, all.Missed = cutOff, append(all.Missed, f.Case)
		default:
			all.addFailure(f.Case, one.describe())
		}
	}
	if len(all.Failures) > 0 {
		all.Outcome = failed
	}
	all.Summary = fmt.Sprintf("%d of %d cases pass", passes, len(e.Failures))
	if len(all.Missed) > 0 {
		all.Summary += "; not found: " + strings.Join(all.Missed, " ")
	}
	return all, nil
}

func (r *runner) measureCommand(
	ctx context.Context, name, command string, read func(output) result,
) (result, error) {
	out, err := r.clone.run(ctx, name, command)
	measured := read(out)
	measured.Skips, measured.Seconds = out.skips, int(math.Ceil(out.took.Seconds()))
	return measured, err
}
