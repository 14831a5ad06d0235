package run

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/schedule"
)

func TestASurpriseIsTold(t *testing.T) {
	s := calm()
	r := Run(s, RunOptions{})
	if r.Surprise() != "" {
		t.Errorf("%q, though nothing is expected", r.Surprise())
	}
	again, err := schedule.ParseSchedule(s.String() + "digest " + r.Expected().Digest + "\noutcome passed\n")
	if err != nil {
		t.Fatal(err)
	}
	if same := Run(again, RunOptions{}); same.Surprise() != "" || again.String() != s.String()+"digest "+r.Expected().Digest+"\noutcome passed\n" {
		t.Errorf("%q of %s", same.Surprise(), again)
	}
	again.Expected = schedule.Expected{Digest: "0123456789abcdef", Outcome: "P1"}
	again.Build = "lockstep-1+other"
	other := Run(again, RunOptions{}).Surprise()
	for _, want := range []string{"expects P1, not passed", "digest 0123456789abcdef with build " + again.Build} {
		if !strings.Contains(other, want) {
			t.Errorf("no %q in %q", want, other)
		}
	}
	again.Build = schedule.Build()
	if got := Run(again, RunOptions{}).Surprise(); !strings.Contains(got, "0123456789abcdef; ") ||
		strings.Contains(got, again.Build) {
		t.Errorf("with this build's name: %q", got)
	}
}
