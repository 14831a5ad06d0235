package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/base/release"
	"github.com/lockstep/lockstep/internal/testkit/recorded"
	"github.com/lockstep/lockstep/internal/testkit/skips"
)

// The files that a run writes, below the repository's root.
const recordFile, pageFile = "docs/records/evidence.json", "docs/evidence.md"

// record is the evidence of one version.
type record struct {
	Version string
	Commit  string
	Steps   []*entry
	// Scores has the newest of each name. A new record keeps them.
	Scores []score `json:",omitempty"`
}

// entry is a step in the record.
type entry struct {
	Name string
	attempt
	// Before has the attempts on earlier commits, which --again has replaced.
	Before []attempt `json:",omitempty"`
}

// attempt is a step on one commit.
type attempt struct {
	Commit, Command string
	result
	// Replay is the last run of the failed cases. It never replaces the first result.
	Replay *result `json:",omitempty"`
	// Labels explain the failures, by case; "" is the step as a whole. Their reader adds them.
	Labels map[string]label `json:",omitempty"`
}

type outcome string

const (
	passed  outcome = "passed"
	failed  outcome = "failed"
	cutOff  outcome = "cut off" // before it had found each mutant
	skipped outcome = "skipped" // as a whole or in part
	pending outcome = "not run yet"
)

type result struct {
	Outcome outcome
	Summary string      `json:",omitempty"`
	Seeds   *seedCounts `json:",omitempty"`
	// Failures is empty if the step failed as a whole.
	Failures []failure `json:",omitempty"`
	// Missed are the mutants that a replay was cut off at.
	Missed []string     `json:",omitempty"`
	Skips  []skips.Skip `json:",omitempty"`
	Score  *score       `json:",omitempty"`

	// Seconds is the elapsed time, with that of interrupted attempts in the same directory.
	Seconds  int    `json:",omitempty"`
	Build    string `json:",omitempty"`
	Hardware string `json:",omitempty"`
	Date     string `json:",omitempty"`
}

// failure is a seed or a mutant that can be run again on its own.
type failure struct{ Case, Reason string }

func newRecord(commit string, steps []step) *record {
	r := &record{Version: release.Number, Commit: commit}
	for _, s := range steps {
		r.Steps = append(r.Steps, &entry{Name: s.name, attempt: newAttempt(commit, s)})
	}
	return r
}

func newAttempt(commit string, s step) attempt {
	return attempt{Commit: commit, Command: s.command, result: result{Outcome: pending}}
}

// repeatOn makes the steps that check the core run again on a later commit, with the same seeds.
// New seeds would find new failures, and no commit would be the last.
//
// The named steps and the pending steps move to that commit too.
func (r *record) repeatOn(commit string, steps []step, named []string) error {
	for _, e := range r.Steps {
		i := slices.IndexFunc(steps, func(s step) bool { return s.name == e.Name })
		if i < 0 || e.Commit == commit {
			continue
		}
		if !steps[i].checksCore && e.Outcome != pending && !slices.ContainsFunc(named, e.matches) {
			continue
		}
		if e.isOpen() && e.Replay == nil { // a failure that its replay has not passed stays open
			return fmt.Errorf("the step %s has a failure: mend it and run --replay first", e.Name)
		}
		if e.Outcome != pending {
			e.Before = append(e.Before, e.attempt)
		}
		s := steps[i]
		if s.checksCore {
			s.command = e.Command
		}
		e.attempt = newAttempt(commit, s)
	}
	return nil
}

// noteReplay keeps the first result. A replay that is the first to fail, or to name the cases that
// fail, becomes an attempt of its own, so that the next replay cannot replace those failures.
func (e *entry) noteReplay(commit string, replay result) {
	e.Replay = &replay
	isNew := e.Outcome == skipped || len(e.Failures) == 0 && len(replay.Failures) > 0
	if replay.Outcome == failed && isNew {
		e.Before = append(e.Before, e.attempt)
		e.attempt = attempt{Commit: commit, Command: e.Command, result: replay}
	}
}

// isOpen reports whether the step has failed or was replayed, and its last replay has not passed.
func (e *attempt) isOpen() bool {
	if e.Replay != nil {
		return !e.Replay.Outcome.isSettled()
	}
	return e.Outcome == failed
}

// isSettled reports whether the outcome needs no further run.
func (o outcome) isSettled() bool { return o == passed || o == cutOff }

// counted is the first result, or the replay of a step that had failed as a whole.
func (e *attempt) counted() *result {
	if len(e.Failures) == 0 && e.Replay != nil {
		return e.Replay
	}
	return &e.result
}

func (r *result) describe() string {
	var parts []string
	if r.Summary != "" {
		parts = append(parts, r.Summary)
	}
	for _, s := range r.Skips {
		parts = append(parts, fmt.Sprintf("%s did not run (%s)", s.Part, s.Reason))
	}
	return strings.TrimSuffix(string(r.Outcome)+": "+strings.Join(parts, "; "), ": ")
}

func (e *attempt) describe() string {
	if e.Replay == nil {
		return e.result.describe()
	}
	return fmt.Sprintf("%s. The replay on %s %s",
		e.result.describe(), e.Replay.Build, e.Replay.describe())
}

func (r *record) isFinished() bool {
	return r.count(pending) == 0 && !slices.ContainsFunc(r.Steps, (*entry).isOpen)
}

func (r *record) count(o outcome) (n int) {
	for _, e := range r.Steps {
		if e.Outcome == o {
			n++
		}
	}
	return n
}

// summary counts the steps by their outcome before any replay.
func (r *record) summary() string {
	var counts []string
	for _, o := range []outcome{passed, failed, cutOff, skipped, pending} {
		counts = append(counts, fmt.Sprint(r.count(o), " ", o))
	}
	return fmt.Sprintf("%d steps: %s. Builds: %s.",
		len(r.Steps), strings.Join(counts, ", "), cmp.Or(strings.Join(r.allBuilds(), ", "), "none"))
}

// store saves one step, and keeps what other calls have saved meanwhile.
func (r *record) store(index int, plan []step) error {
	var saved record
	if err := recorded.Read(recordFile, &saved); err != nil {
		return err
	}
	if saved.Commit != r.Commit || len(saved.Steps) != len(r.Steps) {
		return fmt.Errorf("%s now has another record, of build %.8s", recordFile, saved.Commit)
	}
	saved.Steps[index] = r.Steps[index]
	*r = saved
	return r.save(plan)
}

func (r *record) save(plan []step) error {
	if err := recorded.Write(recordFile, r); err != nil {
		return err
	}
	return os.WriteFile(pageFile, []byte(r.page(plan)), 0o644)
}
