package lab

import (
	"slices"
	"testing"
)

func TestEachKindOfFaultInAnAttackHasWords(t *testing.T) {
	kinds := slices.Clone(drawnKinds)
	for _, l := range All() {
		for _, sc := range l.scenes {
			for _, f := range sc.schedule.Faults {
				kinds = append(kinds, f.Kind)
			}
		}
	}
	for _, kind := range kinds {
		if effects[kind] == "" {
			t.Errorf("no clause describes %s", kind)
		}
	}
}

func TestFailingRunHasItsTitleOrIsDescribedByTheFaultsThatRemain(t *testing.T) {
	for name, want := range map[string]string{ // order: each alone
		"1-commit/not-live-never":     "The rule fails in a healthy cluster.",
		"3-truncate/not-live-nothing": "The leader is cut off from the other nodes.",
		"3-truncate/unsafe-high-watermark": "At 0.5 s, the messages from n2 to n1 are held for " +
			"0.5 s; after the event high-watermark, n1 is cut off from the other nodes for 3 s; " +
			"after the event truncated on n3, n2 dies for 1.5 s.",
	} {
		if r := attack(t, name); r.Scene != want {
			t.Errorf("%s: %q, want %q", name, r.Scene, want)
		}
	}
}

func TestSentenceNamesRolesEventsAndTimes(t *testing.T) {
	s := parse(t, `seed 1
for 5s
fault kind=partition at=1636ms for=2s target=n1 peer=voter
fault kind=kill at=2s on=truncated@n3 permanent=true target=controller
`)
	const want = "At 1.636 s, n1 loses contact with the first follower for 2 s; " +
		"after the event truncated on n3, the leader dies and never returns."
	if got := describe(s.Faults); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
