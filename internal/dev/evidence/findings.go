package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim/words"
)

// label is a reader's explanation of a failure.
type label struct {
	In   place
	Text string // one plain sentence
}

// place is where the fault was.
type place string

const (
	inBroker place = "broker" // or another part of the product
	inCheck  place = "check"  // a false alarm, a fault of the simulator, or a planted bug that it missed
)

// finding is a failure of the run.
type finding struct {
	label          // zero: it has not been examined
	step    string // without the number of its part
	which   string // the seed or mutant; empty for a step as a whole
	reason  string
	isFixed bool // its replay has passed on a later build
	isFlaky bool // it has passed on the same build
}

// findings returns all failures, also those of attempts that later ones have replaced.
func (r *record) findings() (all []finding) {
	for _, e := range r.Steps {
		all = append(all, findingsOf(e.Name, append(slices.Clone(e.Before), e.attempt))...)
	}
	return all
}

// findingsOf counts a case once if it has failed in several attempts. The last one gives its state.
func findingsOf(stepName string, attempts []attempt) (all []finding) {
	for _, a := range attempts {
		for _, f := range a.findings(stepName) {
			isSame := func(earlier finding) bool { return f.which != "" && earlier.which == f.which }
			all = append(slices.DeleteFunc(all, isSame), f)
		}
	}
	return all
}

func (e *attempt) findings(stepName string) (all []finding) {
	failures := e.Failures
	if e.Outcome == failed && len(failures) == 0 {
		failures = []failure{{Reason: e.Summary}}
	}
	for _, f := range failures {
		found := finding{step: kindOf(stepName), which: f.Case, reason: f.Reason}
		if l := e.Labels[f.Case]; l.In == inBroker || l.In == inCheck {
			found.label = l
		}
		if e.Replay != nil && e.Replay.hasPassed(f.Case) {
			found.isFlaky = e.Replay.Build == e.Build
			found.isFixed = !found.isFlaky
		}
		all = append(all, found)
	}
	return all
}

// hasPassed reports whether a replay has passed a case. A mutant that it has not found has not.
func (r *result) hasPassed(name string) bool {
	if r.Outcome == skipped {
		return false
	}
	if name == "" { // the cases that it names are failures of their own
		return r.Outcome == passed || len(r.Failures) > 0
	}
	return !slices.Contains(r.Missed, name) &&
		!slices.ContainsFunc(r.Failures, func(f failure) bool { return f.Case == name })
}

// sumUp says how many failures there were, of which kind, and how many are open.
func sumUp(all []finding) string {
	if len(all) == 0 {
		return "The checks have found no failure."
	}
	text := fmt.Sprintf("The checks found %s:\n", words.Count(len(all), "failure"))
	isExamined := !slices.ContainsFunc(all, func(f finding) bool { return f.In == "" })
	for _, kind := range []struct {
		in   place
		text string
	}{
		{inBroker, "From bugs of the broker"}, {inCheck, "From faults of a check"},
		{"", "Not examined yet"},
	} {
		n, open := 0, 0
		for _, f := range all {
			if f.In == kind.in {
				n++
			}
			if f.In == kind.in && !f.isFixed {
				open++
			}
		}
		switch {
		case n == 0 && kind.in == inBroker && isExamined:
			text += fmt.Sprintf("\n- %s: none.", kind.text)
		case open > 0:
			text += fmt.Sprintf("\n- %s: %d, **of which %d still open**.", kind.text, n, open)
		case n > 0:
			text += fmt.Sprintf("\n- %s: %d, fixed.", kind.text, n)
		}
	}
	return text
}

// findingTable has one row for the failures that have the same text and state. Open ones come
// first, and then the bugs of the broker.
func findingTable(all []finding) string {
	if len(all) == 0 {
		return "There were none.\n"
	}
	byRank := func(a, b finding) int { return a.rank() - b.rank() }
	var rows []string
	foundBy := map[string][]string{}
	lastStep := map[string]string{}
	for _, f := range slices.SortedStableFunc(slices.Values(all), byRank) {
		row, name := f.cells(), f.which
		if foundBy[row] == nil {
			rows = append(rows, row)
		}
		if lastStep[row] != f.step || name == "" {
			name = strings.TrimSpace(f.step + " " + name)
		}
		foundBy[row], lastStep[row] = append(foundBy[row], name), f.step
	}
	text := "| Found by | Fault of | What happened | State |\n|---|---|---|---|\n"
	for _, row := range rows {
		text += fmt.Sprintf("| %s | %s |\n", strings.Join(foundBy[row], ", "), row)
	}
	return text
}

func (f finding) rank() int {
	switch {
	case !f.isFixed:
		return 0
	case f.In != inCheck:
		return 1
	}
	return 2
}

// cells returns the last three cells of the finding's row.
func (f finding) cells() string {
	in, state := "not examined", "**open**"
	if f.In != "" {
		in = "the " + string(f.In)
	}
	if f.isFixed {
		state = "fixed"
	} else if f.isFlaky {
		state = "**open**; it passed when it was repeated"
	}
	return in + " | " + cmp.Or(f.Text, plain.Replace(f.reason)) + " | " + state
}
