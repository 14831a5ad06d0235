package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

// runScores measures some scores on HEAD, and adds them to the record, whatever its commit is.
func (r *runner) runScores(ctx context.Context) error {
	if r.isNew || r.replay || r.again || r.isList || r.only != nil || r.skip != nil {
		return fmt.Errorf("--score %s can be combined only with --work", r.scores[0])
	}
	head, err := git("rev-parse", "HEAD")
	if err != nil {
		return err
	}
	var chosen []step
	known := r.scorePlan(head)
	for _, name := range r.scores {
		i := slices.IndexFunc(known, func(s step) bool { return s.name == name })
		if i < 0 {
			return fmt.Errorf("there is no score %q: the scores are blind and mechanical", name)
		}
		chosen = append(chosen, known[i])
	}
	if r.clone, err = newClone(ctx, r.work, head, r.prepare, r.out); err != nil {
		return err
	}
	for _, s := range chosen {
		if err := r.runScore(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) runScore(ctx context.Context, s step) error {
	measured, err := r.measureCommand(ctx, s.name, s.command, s.read)
	if err != nil {
		return err
	}
	if measured.Score != nil {
		latest := *measured.Score
		latest.Command, latest.Summary, latest.Failures = s.command, measured.Summary, measured.Failures
		latest.Build, latest.Hardware = r.clone.commit[:8], recorded.Hardware()
		if err := r.addScore(latest); err != nil {
			return err
		}
	}
	fmt.Fprintf(r.out, "%s: %s\n", s.name, measured.describe())
	for _, f := range measured.Failures {
		fmt.Fprintf(r.out, "%s, %s: %s\n", s.name, f.Case, f.Reason)
	}
	if measured.Outcome == failed {
		return fmt.Errorf("the run of the score %s has failed; logs: %s", s.name, r.clone.work)
	}
	return nil
}

// addScore replaces a score. The first result of a build is final, and keeps its labels.
func (r *runner) addScore(latest score) error {
	var saved record
	if err := recorded.Read(recordFile, &saved); err != nil {
		return err
	}
	switch i := slices.IndexFunc(saved.Scores, func(s score) bool { return s.Name == latest.Name }); {
	case i < 0:
		saved.Scores = append(saved.Scores, latest)
	case saved.Scores[i].Build != latest.Build:
		saved.Scores[i] = latest
	}
	return saved.save(r.plan(saved.Commit))
}
