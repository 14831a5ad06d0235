package main

import (
	"os"
	"path/filepath"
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

func TestThePartsOfATierHaveEachMutantOnceAndFitInAJob(t *testing.T) {
	t.Chdir("../../..")
	const cores = 2
	for _, tier := range tiers {
		budget, _ := time.ParseDuration(tier.budget)
		var want, got []string
		for _, name := range strings.Fields(shell(t,
			"grep -l '^Tier: "+tier.name+"$' sim/mutant/*.patch")) {
			id, _, _ := strings.Cut(filepath.Base(name), "-")
			want = append(want, id)
		}
		perPart := (len(want) + tier.parts - 1) / tier.parts
		if most := time.Duration((perPart+cores-1)/cores) * budget; most > nightlyLimit(t) {
			t.Errorf("a part of tier %s may take %v: the tier needs more parts", tier.name, most)
		}
		replay := dryRun(t, mutantsStep(tier, 0).replayOf(want[0]).command)
		expect(t, strings.Join(replay, " "), nil, nil, "--budget "+tier.budget+" "+want[0])
		if tier.parts == 1 {
			continue
		}
		for part := range tier.parts {
			words := dryRun(t, mutantsStep(tier, part).command)
			got = append(got, words[slices.Index(words, tier.budget)+1:slices.Index(words, "--out")]...)
		}
		slices.Sort(want)
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("the parts of tier %s have %v, want %v", tier.name, got, want)
		}
	}
}
