package run

import (
	"strings"
	"testing"
)

func TestTieredRunReachesItsCheckers(t *testing.T) {
	s := lightTiered(t, "")
	s.Options.Topics[0].Retention = s.Options.For / 4
	r := Run(s, RunOptions{})
	if len(r.Violations) > 0 || r.Bug != "" {
		t.Fatal(r.Violations, r.Bug)
	}
	for _, checker := range []string{"I39", "I40", "I41", "I42", "I43"} {
		if r.Stats.Compared[checker] == 0 {
			t.Errorf("%s compared nothing", checker)
		}
	}
}

func TestCopiesThatNeverCatchUpFire(t *testing.T) {
	s := lightTiered(t, "")
	s.Options.Tier.CopyQuota = 1
	r := Run(s, RunOptions{})
	if len(r.Violations) != 1 || r.Violations[0].Checker != "I43" ||
		!strings.Contains(r.Violations[0].Text, "has not copied its closed segment") {
		t.Fatal(r.Violations, r.Bug)
	}
}
