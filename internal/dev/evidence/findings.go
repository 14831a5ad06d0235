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
	name    string // of the step and the case
	reason  string
	isFixed bool // its replay has passed on a later build
	isFlaky bool // it has passed on the same build
}

// findings returns all failures, also those of attempts that later ones have replaced.
func (r *record) findings() (all []finding) {
	for _, e := range r.Steps {
		for _, a := range append(slices.Clone(e.Before), e.attempt) {
			all = append(all, a.findings(e.Name)...)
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
		found := finding{name: strings.TrimSuffix(stepName+", "+f.Case, ", "), reason: f.Reason}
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
	}{{inBroker, "Bugs of the broker"}, {inCheck, "Faults of a check"}, {"", "Not examined yet"}} {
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

func findingTable(all []finding) string {
	if len(all) == 0 {
		return "There were none.\n"
	}
	text := "| Found by | Fault of | What happened | State |\n|---|---|---|---|\n"
	for _, f := range all {
		in, state := "not examined", "**open**"
		if f.In != "" {
			in = "the " + string(f.In)
		}
		if f.isFixed {
			state = "fixed"
		} else if f.isFlaky {
			state = "**open**; it passed when it was repeated"
		}
		text += fmt.Sprintf("| %s | %s | %s | %s |\n", f.name, in,
			cmp.Or(f.Text, plain.Replace(f.reason)), state)
	}
	return text
}
