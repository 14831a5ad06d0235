package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/skips"
	"github.com/lockstep/lockstep/sim/words"
)

// output is what a step's command has left.
type output struct {
	stdout, stderr string
	err            error // of its exit
	skips          []skips.Skip
	took           time.Duration
}

// readLog decides by the exit code. A command that skipped a part has not passed.
func readLog(o output) result {
	if o.err != nil {
		return result{Outcome: failed, Summary: o.err.Error()}
	}
	if len(o.skips) > 0 {
		return result{Outcome: skipped}
	}
	return result{Outcome: passed}
}

// readLines is readLog with a summary: the group of each pattern's last match.
func readLines(patterns ...string) func(output) result {
	return func(o output) result {
		r := readLog(o)
		if r.Outcome == skipped {
			return r
		}
		var lines []string
		for _, pattern := range patterns {
			all := regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(o.stdout, -1)
			if len(all) == 0 {
				return noResult(o)
			}
			lines = append(lines, all[len(all)-1][1])
		}
		r.Summary = strings.Join(lines, "; ")
		return r
	}
}

func noResult(o output) result {
	reason := cmp.Or(readLog(o).Summary, "exit status 0")
	return result{Outcome: failed, Summary: "the command printed no result; " + reason}
}

func thousands(n int) string { return words.Thousands(uint64(n)) }

// seedCounts are the verdicts of some seeds.
type seedCounts struct{ Passed, Failed, Inconclusive int }

func (c seedCounts) String() string {
	return fmt.Sprintf("%s passed, %d failed, %s inconclusive",
		thousands(c.Passed), c.Failed, thousands(c.Inconclusive))
}

func readSeeds(o output) result {
	var s struct {
		Seeds, Passed, Inconclusive int
		Failures                    []struct {
			Seed   uint64
			Reason string
		}
	}
	if json.Unmarshal([]byte(o.stdout), &s) != nil || s.Seeds == 0 {
		return noResult(o)
	}
	r := result{Outcome: readLog(o).Outcome, Seeds: &seedCounts{s.Passed, len(s.Failures), s.Inconclusive}}
	r.Summary = r.Seeds.String()
	for _, f := range s.Failures {
		r.Failures = append(r.Failures, failure{fmt.Sprint(f.Seed), f.Reason})
	}
	return r
}

// addFailure keeps the first reason of each case.
func (r *result) addFailure(name, reason string) {
	if !slices.ContainsFunc(r.Failures, func(f failure) bool { return f.Case == name }) {
		r.Failures = append(r.Failures, failure{name, reason})
	}
}

// exploration is the outcome of lockstep explore.
type exploration struct {
	Scene, Verdict, Reason string
	Levels                 []struct{ Faults, Schedules, Passed, Refused, Damages int }
}

// readDamages passes only if each damage has run and passed.
func readDamages(o output) result {
	var e exploration
	if json.Unmarshal([]byte(o.stdout), &e) != nil {
		return noResult(o)
	}
	if e.Reason != "" || len(e.Levels) != 1 {
		return result{Outcome: failed, Summary: e.Verdict + ": " + e.Reason}
	}
	r, l := readLog(o), e.Levels[0]
	if l.Damages == 0 || l.Passed != l.Damages {
		r.Outcome = failed
	}
	r.Summary = fmt.Sprintf("%s of %s cases passed", thousands(l.Passed), thousands(l.Damages))
	return r
}

// readOutages passes only if each case has run, and none has failed.
func readOutages(o output) result {
	var e struct {
		Verdict                 string
		Cases, Failed, NoEffect int
	}
	if json.Unmarshal([]byte(o.stdout), &e) != nil {
		return noResult(o)
	}
	r := readLog(o)
	if e.Verdict != "passed" {
		r.Outcome = failed
	}
	r.Summary = fmt.Sprintf("%s of %s cases failed; in %s the fault had no effect",
		thousands(e.Failed), thousands(e.Cases), thousands(e.NoEffect))
	return r
}

// readScenes reads one JSON document for each scene.
func readScenes(o output) result {
	var scenes, schedules, passes, refused int
	for decoder := json.NewDecoder(strings.NewReader(o.stdout)); decoder.More(); scenes++ {
		var s exploration
		if decoder.Decode(&s) != nil {
			return noResult(o)
		}
		if s.Verdict != "passed" {
			return result{Outcome: failed, Summary: s.Scene + ": " + s.Verdict + "; no later scene ran"}
		}
		for _, l := range s.Levels {
			if l.Faults == 2 {
				schedules, passes, refused = schedules+l.Schedules, passes+l.Passed, refused+l.Refused
			}
		}
	}
	if schedules == 0 {
		return noResult(o)
	}
	return result{Outcome: readLog(o).Outcome, Summary: fmt.Sprintf(
		"%s schedules in %d scenes: %s passed, %s had more power losses than the promises tolerate",
		thousands(schedules), scenes, thousands(passes), thousands(refused))}
}
