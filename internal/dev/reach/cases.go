package main

import (
	"fmt"
	"io"
	"regexp"
)

// casesFile has the table of log recovery. Only packages of the core can import it.
const casesFile = "core/internal/recovery/cases.go"

var caseRow = regexp.MustCompile(`(?m)^\t\{"([a-z-]+)", `)

// rareCases are the cases that 2,000 default seeds need not reach, each with the reason. The
// examples of core/internal/recovery have them all.
var rareCases = map[string]string{
	"created-at-shutdown":       "needs a shutdown within a log's creation",
	"late-epochs":               "needs a power loss just after retention",
	"other-epochs":              "needs damage to one kind of file",
	"missing-active-segment":    "needs damage to one kind of file",
	"overlapping-segment":       "the walker finds most overlaps first",
	"hole-before-segment":       "needs a power loss between two batches, just after a roll",
	"corrupt-metadata":          "needs a restart before the scrubber finds it",
	"corrupt-unknown-epoch":     "needs damage next to a new epoch, and a restart",
	"corrupt-segment-end":       "needs damage to a segment's last batch, and a restart",
	"corrupt-end-by-snapshot":   "needs damage to a log's last batch after a shutdown",
	"corrupt-end-by-checkpoint": "needs damage to an idle log's last batch, and a crash",
	"wrong-log-start":           "needs a wrong checkpoint with a right checksum",
	"no-manifest":               "needs damage to one kind of file",
	"past-manifest":             "needs a copy of a running node, or a returned last segment",
	"unconfirmed-shutdown":      "needs damage to one kind of file",
	"returned-segment":          "needs the return of one kind of file",
	"returned-swap":             "needs the return of one kind of file",
	"short-segment":             "needs damage to one kind of file",
	"lost-remote-producers":     "needs a lost snapshot at the local start, and a replay from there",
	"mixed-before":              "needs a second start before the first fetch",
	"mixed-manifest":            "needs an earlier version of one kind of file",
	"mixed-segments":            "needs a copy of a running node",
	"mixed-shutdown":            "needs a copy of a running node, or a returned last segment",
	"mixed-batches":             "needs a copy that spans a truncation or a new epoch",
	"torn-snapshot":             "needs a power loss within one write",
}

func caseNames(source string) (names []string) {
	for _, m := range caseRow.FindAllStringSubmatch(source, -1) {
		names = append(names, m[1])
	}
	return names
}

// checkCases prints how many seeds had each case, and returns an error for each that they missed.
func checkCases(w io.Writer, names []string, seeds map[string]int) (failures []error) {
	fmt.Fprintf(w, "\n%-26s %6s\n", "case of log recovery", "seeds")
	for _, name := range names {
		why, isRare := rareCases[name]
		fmt.Fprintf(w, "%-26s %6d  %s\n", name, seeds[name], why)
		if seeds[name] == 0 && !isRare {
			failures = append(failures, fmt.Errorf("no seed reached the recovery case %s", name))
		}
	}
	return failures
}
