package schedule

import (
	"slices"
	"strings"
	"testing"
)

// Two campaigns compare the rules only if their schedules differ in nothing else.
func TestElectionRuleChangesNothingElse(t *testing.T) {
	withoutRule := func(s *Schedule) string {
		s.Options.Properties = slices.DeleteFunc(s.Options.Properties, func(p string) bool {
			return strings.HasPrefix(p, KeyRecoveryRule+"=")
		})
		s.variant.Rule, s.variant.Kind = "", ""
		return s.String()
	}
	for seed := range uint64(100) {
		for _, rule := range []string{"kafka", "most-complete"} {
			s := Variant{Rule: rule}.Draw(seed)
			if got := s.Options.Property(KeyRecoveryRule); got != rule {
				t.Fatalf("seed %d: the rule is %q, want %q", seed, got, rule)
			}
			if v := s.Variant(); v.Draw(seed).String() != s.String() {
				t.Errorf("seed %d: the flags%s do not draw the schedule again", seed, v.Flags())
			}
			if rule == "kafka" && Draw(seed).Options.IsSafe() { // that rule is no default
				if s.Options.IsSafe() {
					t.Errorf("seed %d: Kafka's rule has the promises of the defaults", seed)
				}
			} else if withoutRule(s) != withoutRule(Draw(seed)) {
				t.Errorf("seed %d: the rule %s changes more than its property", seed, rule)
			}
		}
	}
}
