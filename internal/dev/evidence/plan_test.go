package main

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

// nightlyLimit returns the time that the workflow gives to "make evidence".
func nightlyLimit(t *testing.T) time.Duration {
	text, err := os.ReadFile(".github/workflows/ci.yml")
	m := regexp.MustCompile(`make evidence\s+timeout-minutes: (\d+)`).FindSubmatch(text)
	if m == nil {
		t.Fatalf("the workflow has no limit for make evidence: %v", err)
	}
	minutes, _ := strconv.Atoi(string(m[1]))
	return time.Duration(minutes) * time.Minute
}

func TestEachNightlyJobFitsItsLimitByTheRecord(t *testing.T) {
	t.Chdir("../../..")
	var r record
	if err := recorded.Read(recordFile, &r); err != nil {
		t.Fatal(err)
	}
	limit, jobs := nightlyLimit(t), map[string]time.Duration{}
	for _, e := range r.Steps {
		job := e.Name
		if e.matches("seeds") {
			job = "seeds"
		}
		if jobs[job] += time.Duration(e.Seconds) * time.Second; jobs[job] > limit {
			t.Errorf("the job %s took %v, and has %v: split it", job, jobs[job], limit)
		}
	}
}

// dryRun returns the arguments that a step's command gives to lockstep.
func dryRun(t *testing.T, command string) []string {
	return strings.Fields(shell(t, `lockstep() { echo "$@"; }; `+command))
}

func TestTheCommitSelectsTheSampleOfMutants(t *testing.T) {
	t.Chdir("../../..")
	sample := dryRun(t, "lockstep "+sampleOfMutants("a"))
	other := dryRun(t, "lockstep "+sampleOfMutants("b"))
	if len(sample) != sampledMutants || slices.Equal(sample, other) {
		t.Errorf("two commits select %v and %v", sample, other)
	}
	budgets := map[string]string{"M01": "1m"}
	for _, id := range sample {
		budgets[id] = "15m"
	}
	for id, budget := range budgets {
		replay := dryRun(t, mutantsStep("mutants", "", "").replayOf(id).command)
		expect(t, strings.Join(replay, " "), nil, nil, "--budget "+budget+" "+id)
	}
}

// A step counts with its recorded time. Until the sample has one, it counts as if default seeds
// missed each mutant.
func TestThePlanFitsInFiveHours(t *testing.T) {
	t.Chdir("../../..")
	var r record
	if err := recorded.Read(recordFile, &r); err != nil {
		t.Fatal(err)
	}
	const cores = 2
	seconds := map[string]int{"mutants-sample": sampledMutants * sampleMinutes * 60 / cores}
	for _, e := range r.Steps {
		if e.Outcome != pending {
			seconds[e.Name] = e.Seconds
		}
	}
	var total time.Duration
	for _, s := range fullPlan(r.Commit) {
		if !slices.ContainsFunc(r.Steps, func(e *entry) bool { return e.Name == s.name }) {
			t.Errorf("the step %s is not on record", s.name)
		}
		total += time.Duration(seconds[s.name]) * time.Second
	}
	if t.Logf("the plan takes %v", total); total > 5*time.Hour {
		t.Error("the plan takes more than five hours")
	}
}
