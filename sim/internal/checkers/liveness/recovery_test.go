package liveness

import (
	"testing"

	"github.com/lockstep/lockstep/sim/internal/judge"
)

func TestCauseOfAStuckPartitionIsNotThatOfAnother(t *testing.T) {
	found := []judge.Violation{
		{Text: "partition t0-1 has no leader", FirstCause: "a"},
		{Text: "partition t0-10 has no leader", FirstCause: "b"},
	}
	for ailment, want := range map[string]string{ // order: each alone
		"t0-10 has no leader":     " (b)",
		"t1-0 has no leader":      "",
		"a consumer has not read": " (t0-1: a)",
	} {
		if got := whyStuck(ailment, found); got != want {
			t.Errorf("%s: %q, want %q", ailment, got, want)
		}
	}
	fenced := []judge.Violation{{Text: "broker 2 is still fenced", FirstCause: "c"}}
	if got := whyStuck("t1-0 has no leader", fenced); got != " (c)" {
		t.Errorf("a fenced broker: %q", got)
	}
}
