package fuzz

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/settings"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// completeCampaign has reached everything, and has taken every excuse.
func completeCampaign() *Fuzz {
	f := newFuzz(FuzzOptions{})
	s := &f.Stats
	s.Requests, s.Compared = run.RequestCounts{}, map[string]int64{}
	for _, version := range s.Requests.Never() {
		s.Requests[version] = 1
	}
	s.Thresholds = map[string]int64{}
	for _, name := range settings.ThresholdNames() {
		s.Thresholds[name] = 1
	}
	for _, row := range judge.Rows() {
		s.Compared[row.Name] = 1
	}
	for _, counts := range [][]int{s.Features[:], s.Drawn[:], s.Effective[:], s.Excuses[:]} {
		for i := range counts {
			counts[i] = 1
		}
	}
	return f
}

func printed(f *Fuzz) string {
	var text strings.Builder
	f.Summary().Print(&text)
	return text.String()
}

func TestSummaryNamesWhatWasNotReached(t *testing.T) {
	f := completeCampaign()
	expect := func(want string) {
		t.Helper()
		if got, err := json.Marshal(f.Summary().Unreached); err != nil || string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
	expect(`{"features":[],"faults":[],"apis":[],"apiVersions":[],"checkers":[],"thresholds":[]}`)
	f.Stats.Features[run.AcksOne], f.Stats.Effective[schedule.Kill] = 0, 0
	delete(f.Stats.Compared, "I7")
	for version := range f.Stats.Requests { // order: independent deletions
		if version == "Fetch/12" || strings.HasPrefix(version, "ListGroups/") {
			delete(f.Stats.Requests, version)
		}
	}
	expect(`{"features":["acks=1"],"faults":["kill"],"apis":["ListGroups"],` +
		`"apiVersions":["Fetch/12"],"checkers":["I7"],"thresholds":[]}`)
	const want = "features never used acks=1 faults without effect kill APIs never sent ListGroups " +
		"versions never sent Fetch/12 checkers never used " +
		"the last stable offset stops at open transactions (I7)"
	if text := printed(f); !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
		t.Errorf("no %q in\n%s", want, text)
	}
}

func TestListsOfTheSummaryFitInto100Columns(t *testing.T) {
	f := completeCampaign()
	f.Stats = run.Stats{Drawn: f.Stats.Drawn, Excuses: f.Stats.Excuses}
	text := printed(f)
	for line := range strings.Lines(text) {
		if len(strings.TrimRight(line, " \n")) > 100 {
			t.Errorf("too long: %s", line)
		}
	}
	if !strings.Contains(text, "more, see --json") {
		t.Errorf("no list is abridged in\n%s", text)
	}
}
