package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// hunts is the outcome of lockstep mutants.
type hunts struct {
	Mutants, Found, FoundByDefaultSeeds int
	Reports                             []struct {
		ID, Title, Tier, Error     string
		Flags                      string // of the seeds after the default ones
		FoundBy                    string
		Seeds                      int
		Dirty                      []uint64 // seeds that fail without the mutant
		Found, FoundByDefaultSeeds bool
	}
}

func parseHunts(o output) (h hunts, ok bool) {
	ok = json.Unmarshal([]byte(o.stdout), &h) == nil && h.Mutants > 0
	return h, ok
}

// dirtySeeds is a result that fails with each seed that fails without its mutant.
func (h hunts) dirtySeeds() result {
	r := result{Outcome: passed}
	for _, m := range h.Reports {
		for _, seed := range m.Dirty {
			r.Outcome = failed
			r.addFailure(fmt.Sprint(seed), "the seed fails without a mutant")
			if m.Flags != "" { // the report does not say whether the seed had them
				r.addFailure(m.ID, fmt.Sprintf("the seeds %v fail without the mutant, too", m.Dirty))
			}
		}
	}
	return r
}

// readMutants fails if default seeds have missed a mutant in the whole time of its tier.
func readMutants(o output) result {
	h, ok := parseHunts(o)
	if !ok {
		return noResult(o)
	}
	r := h.dirtySeeds()
	var missed []string
	for _, m := range h.Reports {
		if !m.Found {
			missed = append(missed, m.ID)
		}
		switch {
		case m.Error == "" && m.FoundByDefaultSeeds:
		case m.Error == "" && m.Tier == cutOffTier:
			r.Outcome = cutOff
		default:
			r.addFailure(m.ID, cmp.Or(m.Error, "default seeds missed the mutant"))
		}
	}
	if len(r.Failures) > 0 || o.err != nil {
		r.Outcome = failed
	}
	r.Summary = fmt.Sprintf("%d of %d found, %d by default seeds",
		h.Found, h.Mutants, h.FoundByDefaultSeeds)
	if len(missed) > 0 {
		r.Summary += "; not found: " + strings.Join(missed, " ")
	}
	return r
}

// readReplays fails if a stored schedule does not show its mutant.
func readReplays(o output) result {
	var all struct {
		Mutants int
		Failed  []string
	}
	if json.Unmarshal([]byte(o.stdout), &all) != nil || all.Mutants == 0 {
		return noResult(o)
	}
	r := readLog(o)
	r.Summary = fmt.Sprintf("stored schedules show %d of %d", all.Mutants-len(all.Failed), all.Mutants)
	if len(all.Failed) > 0 {
		r.Outcome = failed
		r.Summary += "; not shown: " + strings.Join(all.Failed, " ")
	}
	return r
}

// readScore counts the survivors. They do not fail the step, although they set the exit code to 1.
// A mutant that could not run is left out, and named.
func readScore(name string) func(output) result {
	return func(o output) result {
		h, ok := parseHunts(o)
		exit, _ := errors.AsType[*exec.ExitError](o.err)
		if !ok || o.err != nil && (exit == nil || exit.ExitCode() != 1) {
			return noResult(o)
		}
		r, s := h.dirtySeeds(), &score{Name: name, FoundBy: map[string]int{}}
		var seeds []int
		var errs string
		for _, m := range h.Reports {
			if m.Error != "" {
				errs += fmt.Sprintf("; %s did not run: %.100s", m.ID, m.Error)
				continue
			}
			if s.Mutants++; !m.Found {
				s.Survivors = append(s.Survivors, survivor{ID: m.ID, Title: m.Title})
				seeds = append(seeds, m.Seeds)
			} else {
				s.FoundBy[m.FoundBy]++
			}
		}
		if s.Mutants == 0 {
			return result{Outcome: failed, Summary: "no mutant ran" + errs}
		}
		if slices.Sort(seeds); len(seeds) > 0 {
			s.Seeds = seeds[len(seeds)/2]
		}
		r.Summary = fmt.Sprintf("%d of %d found%s", s.Mutants-len(seeds), s.Mutants, errs)
		r.Score = s
		return r
	}
}
