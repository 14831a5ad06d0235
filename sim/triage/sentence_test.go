package triage

import (
	"regexp"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/run"
)

// The report on a cluster that does not become well says since when, and what happened to the node
// that it waits for. That is in brackets, so that a shrunk schedule may come to the same in another
// way.
func TestWhatIsStuckSaysWhatHappenedToIt(t *testing.T) {
	r := run.Run(brokenSchedule(), run.RunOptions{})
	cause := regexp.MustCompile(`; first cause: .* first at \d+\.\d{3} s \(broker 2 (was killed or stopped|lost power|was fenced) at \d+\.\d{3} s\)$`)
	if reason := r.Reason(); !cause.MatchString(reason) {
		t.Error(reason)
	}
	if sig := signatureOf(r); strings.Contains(sig.cause, "killed") {
		t.Errorf("%+v", sig)
	}
}
