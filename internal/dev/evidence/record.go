package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
	"github.com/lockstep/lockstep/internal/testkit/skips"
)

// The files that a run writes, below the repository's root.
const recordFile, pageFile = "docs/records/evidence.json", "docs/evidence.md"

// record is the evidence of one commit.
type record struct {
	Commit string
	Steps  []*entry
	// Earlier sums up each record that this one has replaced, so that a new count hides no failure.
	Earlier []string `json:",omitempty"`
	// Scores has those of the records that this one has replaced.
	Scores []score `json:",omitempty"`
	// NewScores has those that --score has added since this record began.
	NewScores []score `json:",omitempty"`
}

// entry is a step in the record.
type entry struct {
	Name    string
	Command string
	result
	// Replay is the last run of the failed cases. It never replaces the first result.
	Replay *result `json:",omitempty"`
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
	Summary string `json:",omitempty"`
	// Seeds counts the default seeds that the step ran.
	Seeds int `json:",omitempty"`
	// Failures is empty if the step failed as a whole.
	Failures []failure    `json:",omitempty"`
	Skips    []skips.Skip `json:",omitempty"`
	Score    *score       `json:",omitempty"`

	// Seconds is the elapsed time, with that of interrupted attempts in the same directory.
	Seconds  int    `json:",omitempty"`
	Build    string `json:",omitempty"`
	Hardware string `json:",omitempty"`
	Date     string `json:",omitempty"`
}

// failure is a seed, a mutant or a benchmark's row that can be run again on its own.
type failure struct{ Case, Reason string }

func newRecord(commit string, steps []step) *record {
	r := &record{Commit: commit}
	for _, s := range steps {
		r.Steps = append(r.Steps, &entry{s.name, s.command, result{Outcome: pending}, nil})
	}
	return r
}

// history returns the summaries that the next record keeps, the newest first.
func (r *record) history() []string {
	if r.count(pending) == len(r.Steps) {
		return r.Earlier
	}
	return append([]string{r.summary() + " " + r.seeds()}, r.Earlier...)
}

// isOpen reports whether the step has failed or was replayed, and its last replay has not passed.
func (e *entry) isOpen() bool {
	if e.Replay != nil {
		return !e.Replay.Outcome.isSettled()
	}
	return e.Outcome == failed
}

// isSettled reports whether the outcome needs no further run.
func (o outcome) isSettled() bool { return o == passed || o == cutOff }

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

// summary counts the steps by their first outcome.
func (r *record) summary() string {
	var counts []string
	for _, o := range []outcome{passed, failed, cutOff, skipped, pending} {
		counts = append(counts, fmt.Sprint(r.count(o), " ", o))
	}
	return fmt.Sprintf("Build %.8s, %d steps: %s.", r.Commit, len(r.Steps), strings.Join(counts, ", "))
}

// store saves one step, and keeps what other calls have saved meanwhile.
func (r *record) store(step int) error {
	var saved record
	if err := recorded.Read(recordFile, &saved); err != nil {
		return err
	}
	if saved.Commit != r.Commit || len(saved.Steps) != len(r.Steps) {
		return fmt.Errorf("%s now has another record, of build %.8s", recordFile, saved.Commit)
	}
	saved.Steps[step] = r.Steps[step]
	*r = saved
	return r.save()
}

func (r *record) save() error {
	if err := recorded.Write(recordFile, r); err != nil {
		return err
	}
	return os.WriteFile(pageFile, []byte(r.page()), 0o644)
}
