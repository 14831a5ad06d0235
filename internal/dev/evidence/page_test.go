package main

import (
	"flag"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

var update = flag.Bool("update", false, "render docs/evidence.md from its record")

func TestPageMatchesItsRecord(t *testing.T) {
	t.Chdir("../../..")
	var r record
	if err := recorded.Read(recordFile, &r); err != nil {
		t.Fatal(err)
	}
	if err := recorded.CheckPage(pageFile, r.page(), *update); err != nil {
		t.Error(err)
	}
}

func TestOnlyFailuresOfDefaultSeedsAreSummedUp(t *testing.T) {
	r := newRecord("a", fullPlan("a"))
	for i, e := range r.Steps {
		if e.Failures = make([]failure, 1); i < seedParts {
			e.Seeds = seedsPerPart
		}
	}
	expect(t, r.seeds(), nil, nil, "and 10 failed.")
}
