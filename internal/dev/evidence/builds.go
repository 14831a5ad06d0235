package main

import (
	"fmt"
	"slices"
	"strings"
)

// allBuilds returns the builds of the counted results. The record's first one comes last, so that
// the rows of the later build need no mark.
func (r *record) allBuilds() []string {
	var first, later []string
	for _, e := range r.Steps {
		switch build := e.counted().Build; {
		case build == "" || slices.Contains(later, build):
		case r.beganOn(build):
			first = []string{build}
		default:
			later = append(later, build)
		}
	}
	return append(later, first...)
}

func (r *record) beganOn(build string) bool { return strings.HasPrefix(r.Commit, build) }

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
		if r.beganOn(build) {
			text += fmt.Sprintf(" Those with %s are of the earlier build %s, which lacks some fixes.",
				r.markOf(build), build)
		} else {
			text += fmt.Sprintf(" Those with %s are of build %s.", r.markOf(build), build)
		}
	}
	return text
}
