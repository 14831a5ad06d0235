package main

import (
	"io"
	"os"
	"slices"
	"testing"
)

func TestAMissedCaseOfRecoveryFails(t *testing.T) {
	source, err := os.ReadFile("../../../" + casesFile)
	if err != nil {
		t.Fatal(err)
	}
	names, seeds := caseNames(string(source)), map[string]int{}
	for _, name := range names {
		if rareCases[name] == "" {
			seeds[name] = 1
		}
	}
	expectOnly(t, checkCases(io.Discard, names, seeds), "")
	delete(seeds, "torn-write")
	expectOnly(t, checkCases(io.Discard, names, seeds), "the recovery case torn-write")
	for name := range rareCases {
		if !slices.Contains(names, name) {
			t.Errorf("the table has no case %s", name)
		}
	}
}
