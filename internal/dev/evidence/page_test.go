package main

import (
	"flag"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

var update = flag.Bool("update", false, "render docs/evidence.md from its record")

func TestPageMatchesItsRecord(t *testing.T) {
	t.Chdir("../../..")
	var r record
	if err := recorded.Read(recordFile, &r); err != nil {
		t.Fatal(err)
	}
	if err := recorded.CheckPage(pageFile, r.page(fullPlan(r.Commit)), *update); err != nil {
		t.Error(err)
	}
}

func TestThePartsOfTheSeedsShareARow(t *testing.T) {
	plan := fullPlan("a")
	r := newRecord("a", plan)
	for _, e := range r.Steps[:seedParts-1] {
		e.Seeds = &seedCounts{Passed: 1000, Failed: 1}
	}
	expect(t, r.page(plan), nil, nil, "| 9,000 passed, 9 failed, 0 inconclusive; others not run yet |")
}

func TestFailuresWithOneCauseShareARowAndEarlierSeedsAreCounted(t *testing.T) {
	plan := fullPlan("a")
	r := newRecord("a", plan)
	for i, seed := range []string{"7", "8"} {
		earlier := attempt{Labels: map[string]label{seed: {inBroker, "A loss."}}}
		earlier.Failures = []failure{{Case: seed}}
		earlier.Seeds = &seedCounts{Passed: 997, Failed: 1, Inconclusive: 2}
		r.Steps[i].Before = []attempt{earlier}
	}
	expect(t, r.page(plan), nil, nil,
		"| seeds 7, 8 | the broker | A loss. | **open** |", "includes 2,000 other seeds")
}

func TestOpenFailuresAndBugsOfTheBrokerComeFirst(t *testing.T) {
	of := func(step, seed string, in place, isFixed bool) finding {
		return finding{label: label{in, "Text."}, step: step, which: seed, isFixed: isFixed}
	}
	got := findingTable([]finding{
		of("seeds", "1", inCheck, true), of("seeds", "2", inBroker, true),
		of("seeds", "3", inCheck, false), of("safe-seeds", "1", inCheck, true),
	})
	expect(t, got, nil, nil, "| seeds 3 | the check | Text. | **open** |\n"+
		"| seeds 2 | the broker | Text. | fixed |\n"+
		"| seeds 1, safe-seeds 1 | the check | Text. | fixed |\n")
}

func TestARowSaysThatItsFailuresAreFixedOnlyAfterTheirReplay(t *testing.T) {
	r := newRecord("a", fullPlan("a"))
	e := r.Steps[0]
	e.result = result{Outcome: failed, Failures: []failure{{Case: "7"}}, Build: "a"}
	for _, e.Replay = range []*result{nil, &e.result, {Outcome: passed, Build: "b"}} {
		isFixed := e.Replay != nil && e.Replay.Outcome == passed
		if got := r.resultOf(r.Steps[:1]); strings.Contains(got, "fixed") != isFixed {
			t.Errorf("with the replay %+v, the row is %q", e.Replay, got)
		}
	}
}

func TestSeedsThatRunAgainCountOnceAndKeepTheirFailures(t *testing.T) {
	r := newRecord("a", fullPlan("a"))
	e, command := r.Steps[0], r.Steps[0].Command
	e.result = result{Outcome: failed, Seeds: &seedCounts{Passed: 8, Failed: 2}}
	e.Failures = []failure{{Case: "7"}, {Case: "8"}}
	e.Before = []attempt{e.attempt} // its replay has not passed
	e.Replay = &result{Outcome: passed, Build: "b"}
	if err := r.repeatOn("b", fullPlan("b"), nil); err != nil || e.Command != command {
		t.Fatalf("the step runs %q, and ran %q: %v", e.Command, command, err)
	}
	expect(t, r.page(fullPlan("b")), nil, nil,
		"An earlier build [failed](#the-failures) 2 of these", "Not examined yet: 2, fixed")
	if got := r.earlierSeeds(); got != "" {
		t.Errorf("the page counts them again: %s", got)
	}
}
