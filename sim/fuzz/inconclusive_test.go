package fuzz

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/run"
)

func TestSummarySaysWhySeedsWereInconclusive(t *testing.T) {
	records := []Record{
		{Seed: 9, Verdict: run.Inconclusive, Reason: "no fault changed anything: 1× kill"},
		{Seed: 2, Verdict: run.Inconclusive, Reason: "the run was cut short: the metadata forked"},
		{Seed: 4, Verdict: run.Inconclusive, Reason: "no fault changed anything: 2× pause"},
		{Seed: 1, Verdict: run.Passed},
	}
	want := []InconclusiveSeeds{
		{"no fault changed anything", 2, 4, "lockstep replay --seed 4"},
		{"cut short: the metadata forked", 1, 2, "lockstep replay --seed 2"},
	}
	for range 2 { // in both orders
		f := newFuzz(FuzzOptions{})
		for i := range records {
			f.add(&records[i])
		}
		s := f.Summary()
		if !slices.Equal(s.InconclusiveReasons, want) {
			t.Errorf("got %+v", s.InconclusiveReasons)
		}
		var brief strings.Builder
		s.PrintBrief(&brief)
		for _, text := range []string{brief.String(), printed(f)} {
			if !strings.Contains(text, "seed 4 and 1 more: no fault changed anything") {
				t.Errorf("no reason in\n%s", text)
			}
		}
		slices.Reverse(records)
	}
}
