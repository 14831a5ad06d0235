package main

import (
	"fmt"
	"io"
	"regexp"
)

// casesFile has the table of log recovery. Only packages of the core can import it.
const casesFile = "core/internal/recovery/cases.go"

var caseRow = regexp.MustCompile(`(?m)^\t\{"([a-z-]+)", `)

// rareCases are those that 2,000 default seeds need not reach, each with the reason. The examples
// of core/internal/recovery have them all.
var rareCases = map[string]string{}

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
