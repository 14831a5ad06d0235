package run

import (
	"testing"

	"github.com/lockstep/lockstep/sim/schedule"
)

func TestClientsMakeTokensAndLogInByThem(t *testing.T) {
	s := calmGroup(schedule.PlainGroup())
	s.Options.Cluster.Guests, s.Options.Cluster.Tokens = 1, 1
	s.Options.For *= 2 // a session has to end several times
	r, seen := notes(s)
	if r.Verdict() != Passed {
		t.Errorf("%s: %s\n%s", r.Verdict(), r.Reason(), r.Stack)
	}
	for _, kind := range []string{"token-made", "token-changed", "token-let-in", "token-refused", "token-overstayed"} {
		t.Log(kind, seen[kind])
		if seen[kind] < 3 {
			t.Errorf("%d times %s", seen[kind], kind)
		}
	}
	again, err := schedule.ParseSchedule(s.String())
	if err != nil || again.Options.Cluster.Tokens != 1 {
		t.Errorf("as text: %v", err)
	}
}
