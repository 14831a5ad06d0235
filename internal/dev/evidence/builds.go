package main

import (
	"fmt"
	"slices"
	"strings"
)

// allBuilds returns the builds of the counted results. Earlier ones come last, so that the rows of
// the latest build need no mark.
func (r *record) allBuilds() []string {
	var earlier, later []string
	for _, e := range r.Steps {
		switch build := e.counted().Build; {
		case build == "" || slices.Contains(later, build) || slices.Contains(earlier, build):
		case r.isEarlier(build):
			earlier = append(earlier, build)
		default:
			later = append(later, build)
		}
	}
	return append(later, earlier...)
}

// isEarlier reports whether a step has run again on another build after this one.
func (r *record) isEarlier(build string) bool {
	return slices.ContainsFunc(r.Steps, func(e *entry) bool {
		return e.counted().Build != build &&
			slices.ContainsFunc(e.Before, func(a attempt) bool { return a.Build == build })
	})
}

// markOf returns the sign of a build's rows.
func (r *record) markOf(build string) string {
	return strings.Repeat("†", max(slices.Index(r.allBuilds(), build), 0))
}

// builds says which rows ran on which build and machine.
func (r *record) builds() string {
	builds := r.allBuilds()
	if len(builds) == 0 {
		return "No check has run yet."
	}
	var machines []string
	for _, e := range r.Steps {
		if m := e.counted().Hardware; m != "" && !slices.Contains(machines, m) {
			machines = append(machines, m)
		}
	}
	text := fmt.Sprintf("The results are of build %s, on %s.",
		builds[0], strings.Join(machines, ", or "))
	for _, build := range builds[1:] {
		if r.isEarlier(build) {
			text += fmt.Sprintf(" Those with %s are of the earlier build %s, which lacks some fixes.",
				r.markOf(build), build)
		} else {
			text += fmt.Sprintf(" Those with %s are of build %s.", r.markOf(build), build)
		}
	}
	return text
}
