package sim

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/internal/judge"
)

// The schedule of each waiver passes with it, and breaks the waiver's promise without it.
func TestEachWaiverIsNeeded(t *testing.T) {
	for _, w := range judge.Waivers() {
		t.Run(w.String(), func(t *testing.T) {
			s, err := ParseSchedule(readText(t, "testdata/excuses/"+w.String()+".txt"))
			if err != nil {
				t.Fatal(err)
			}
			want := Passed
			if w == judge.MetadataForked {
				want = Inconclusive // most checkers stop
			}
			isUse := func(g judge.Gap) bool { return g.Waiver == w.String() }
			r := Run(s, RunOptions{})
			if r.Verdict() != want || !slices.ContainsFunc(r.Unchecked, isUse) {
				t.Errorf("with the waiver: %s %s; unchecked: %v", r.Verdict(), r.Reason(), r.Unchecked)
			}
			s.Options.Strict = w.String()
			r = Run(s, RunOptions{})
			if r.Verdict() != Violated || r.Violations[0].Promise != w.Row().Promise {
				t.Errorf("without it: %s %s; want %s broken", r.Verdict(), r.Reason(), w.Row().Promise)
			} else if !strings.Contains(r.Reason(), "the waiver "+w.String()+" would have applied") {
				t.Errorf("the violation does not name the waiver: %s", r.Reason())
			}
		})
	}
}

func TestEachWaiverHasAScopeAndEachScheduleAWaiver(t *testing.T) {
	files, err := filepath.Glob("testdata/excuses/*.txt")
	if err != nil || len(files) != len(judge.Waivers()) {
		t.Errorf("%d schedules for %d waivers; %v", len(files), len(judge.Waivers()), err)
	}
	for _, w := range judge.Waivers() {
		if row := w.Row(); row.Scope == "" || row.Text == "" || len(row.Checkers) == 0 || w.Cause() == "" {
			t.Errorf("incomplete row: %+v", row)
		}
	}
}

// A waiver is a limit of a promise, unless it only makes up for what a checker cannot know.
func TestPromisesStateEachWaiverThatClientsCanNotice(t *testing.T) {
	stated := map[string]bool{}
	for _, p := range Promises() {
		for _, m := range regexp.MustCompile("`([a-z0-9-]+)`").FindAllStringSubmatch(p.Limits+p.Unsafe, -1) {
			if found, _ := judge.ParseWaivers(m[1]); len(found) == 0 {
				t.Errorf("%s names %s, which is no waiver in use", p.ID, m[1])
			}
			stated[m[1]] = true
		}
	}
	for _, w := range judge.Waivers() {
		if !stated[w.String()] && w.Cause() != judge.Delay && w.Cause() != judge.Unnoticed {
			t.Errorf("no promise states the limit %s", w)
		}
	}
}

// The checker that fails without one of these waivers is a checker that uses it.
func TestWaiverIsBookedUnderTheCheckerThatAsks(t *testing.T) {
	for _, name := range []string{"acks-0", "acks-1", "batch-repeated", "late-request"} {
		s, err := ParseSchedule(readText(t, "testdata/excuses/"+name+".txt"))
		if err != nil {
			t.Fatal(err)
		}
		gaps := Run(s, RunOptions{}).Unchecked
		s.Options.Strict = name
		for _, v := range Run(s, RunOptions{}).Violations {
			isUse := func(g judge.Gap) bool {
				return g.Waiver == name && slices.Contains(g.Checkers, v.Checker)
			}
			if !slices.ContainsFunc(gaps, isUse) {
				t.Errorf("%s fails without %s, but the gaps are %+v", v.Checker, name, gaps)
			}
		}
	}
}

func TestCoordinationMakesTheWaiversOfKafkasRulesNeedless(t *testing.T) {
	for _, w := range judge.Waivers() {
		if w.Cause() != judge.KafkaRule {
			continue
		}
		text := readText(t, "testdata/excuses/"+w.String()+".txt")
		s, err := ParseSchedule(text + "property replica.coordination.enable=true\n")
		if err != nil {
			t.Fatal(err)
		}
		s.Options.Strict = w.String()
		if r := Run(s, RunOptions{}); r.Verdict() != Passed {
			t.Errorf("%s: %s %s", w, r.Verdict(), r.Reason())
		}
	}
}

func TestDefaultsLeaveThreePromisesWithoutLimits(t *testing.T) {
	for _, p := range Promises() {
		if slices.Contains([]string{"P3", "P6", "P7"}, p.ID) && p.Limits != "" {
			t.Errorf("%s has the limits %q", p.ID, p.Limits)
		}
	}
	for seed := range uint64(1000) {
		s := Variant{Safe: true}.Draw(seed)
		for _, topic := range s.Options.Topics {
			if topic.RF != 3 || topic.MinISR != 2 || topic.Unclean || !s.Options.HasCoordination() {
				t.Fatalf("seed %d has the topic %+v", seed, topic)
			}
		}
		if strict, err := judge.ParseWaivers(s.Options.Strict); err != nil ||
			!slices.Contains(strict, judge.RecordsLost) || !slices.Contains(strict, judge.TombstoneMissed) {
			t.Fatalf("seed %d is strict about %v; %v", seed, strict, err)
		}
	}
}
