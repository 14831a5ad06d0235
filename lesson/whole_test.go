package lesson

import "testing"

func TestRunWithoutAStandbyMeetsNoConditionOnOne(t *testing.T) {
	l, err := Parse("small", small)
	if err != nil {
		t.Fatal(err)
	}
	p, err := l.Play(Limit{})
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"standby lost = 0", "standby outage < 5s"} {
		c, err := parseCondition(text, l.Schedule, atEnd)
		if err != nil || c.Holds(p.Seen) {
			t.Errorf("%s holds, or is rejected: %v", text, err)
		}
	}
}
