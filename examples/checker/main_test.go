package main

import (
	"testing"

	"github.com/lockstep/lockstep/sim"
)

// The manual says that 200 seeds refute the example's claim.
func TestDefaultSeedsFindAStaleLeader(t *testing.T) {
	f := sim.RunFuzz(sim.FuzzOptions{
		From: 1, Seeds: 200, FailFast: true, Checkers: []sim.Checker{freshEnd},
	})
	if len(f.Failures) != 1 || f.Failures[0].Checker != freshEnd.Name {
		t.Fatalf("%s: %+v", f.Verdict(), f.Failures)
	}
}
