package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/sim/words"
)

// output is what a step's command has left.
type output struct {
	stdout, stderr string
	err            error // of its exit
}

// skipLine matches the lines with which scripts, benchmarks and Go tests skip a check.
var skipLine = regexp.MustCompile(`: skipped[,:]|^skipping |^ *--- SKIP`)

// lacksProgram matches a skipped row of interop if something is missing: "all" then fills the
// column of the case. Its other skipped rows are cases that run on another kind of cluster.
var lacksProgram = regexp.MustCompile(` all {26}|is not installed|does not have the commit`)

// skip returns the first line that reports a skip, or "".
func (o output) skip() string {
	for line := range strings.Lines(o.stdout + "\n" + o.stderr) {
		pattern := skipLine
		if strings.HasPrefix(line, "skip  ") {
			pattern = lacksProgram
		}
		if pattern.MatchString(line) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// readLog decides by the exit code. A command that skipped a part has not passed.
func readLog(o output) result {
	if o.err != nil {
		return result{Outcome: failed, Summary: o.err.Error()}
	}
	if line := o.skip(); line != "" {
		return result{Outcome: skipped, Summary: line}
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
	r := result{Outcome: readLog(o).Outcome, Seeds: s.Seeds}
	r.Summary = fmt.Sprintf("%s passed, %d failed, %s inconclusive",
		thousands(s.Passed), len(s.Failures), thousands(s.Inconclusive))
	for _, f := range s.Failures {
		r.Failures = append(r.Failures, failure{fmt.Sprint(f.Seed), f.Reason})
	}
	return r
}

var (
	failedRow    = regexp.MustCompile(`(?m)^\[\d+/\d+ [\d:]+\] (.+?): (\w+): FAILED: (.*)`)
	completeRows = regexp.MustCompile(`(?ms)^(\d+) of (\d+) rows are complete.*^Wrote `)
)

// readBench lists the rows that failed, if all others are complete and on the page.
func readBench(o output) result {
	whole, counts := readLog(o), completeRows.FindStringSubmatch(o.stdout)
	if whole.Outcome != failed || o.skip() != "" || counts == nil {
		return whole
	}
	r := whole
	for _, m := range failedRow.FindAllStringSubmatch(o.stdout, -1) {
		r.addFailure(m[1], m[2]+": "+m[3])
		r.Summary = fmt.Sprintf("all rows but %d were measured", len(r.Failures))
	}
	if complete, _ := strconv.Atoi(counts[1]); strconv.Itoa(complete+len(r.Failures)) != counts[2] {
		return whole
	}
	return r
}

// addFailure keeps the first reason of each case.
func (r *result) addFailure(name, reason string) {
	if !slices.ContainsFunc(r.Failures, func(f failure) bool { return f.Case == name }) {
		r.Failures = append(r.Failures, failure{name, reason})
	}
}

// readScenes reads one JSON document for each scene.
func readScenes(o output) result {
	var scenes, schedules, passes, refused int
	for decoder := json.NewDecoder(strings.NewReader(o.stdout)); decoder.More(); scenes++ {
		var s struct {
			Scene, Verdict string
			Levels         []struct{ Faults, Schedules, Passed, Refused int }
		}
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

// readMutants fails if default seeds have missed a mutant.
func readMutants(o output) result {
	var s struct {
		Mutants, Found, FoundByDefaultSeeds int
		Missed                              []string
		Reports                             []struct {
			ID, Error                  string
			Flags                      string   // of the seeds after the default ones
			Dirty                      []uint64 // seeds that fail without the mutant
			Found, FoundByDefaultSeeds bool
		}
	}
	if json.Unmarshal([]byte(o.stdout), &s) != nil || s.Mutants == 0 {
		return noResult(o)
	}
	r := result{Outcome: readLog(o).Outcome}
	r.Summary = fmt.Sprintf("%d of %d found, %d by default seeds",
		s.Found, s.Mutants, s.FoundByDefaultSeeds)
	var missed []string
	for _, m := range s.Reports {
		if !m.Found {
			missed = append(missed, m.ID)
		}
		if slices.Contains(s.Missed, m.ID) || !m.FoundByDefaultSeeds {
			r.addFailure(m.ID, cmp.Or(m.Error, "default seeds missed the mutant"))
		}
		for _, seed := range m.Dirty {
			r.addFailure(fmt.Sprint(seed), "the seed fails without a mutant")
			if m.Flags != "" { // the report does not say whether the seed had them
				r.addFailure(m.ID, fmt.Sprintf("the seeds %v fail without the mutant, too", m.Dirty))
			}
		}
	}
	if len(r.Failures) > 0 {
		r.Outcome = failed
	}
	if len(missed) > 0 {
		r.Summary += "; not found: " + strings.Join(missed, " ")
	}
	return r
}
