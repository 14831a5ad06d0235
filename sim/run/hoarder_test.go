package run

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
)

// The reserve of memory.state.max.bytes is for other principals and hosts than the hoarder's.
func TestTheHoarderSharesItsPrincipalWithNoOtherClient(t *testing.T) {
	const lines = plainGroup + "for 3s\nproperty memory.state.max.bytes=3145728\ncluster hoard=20ms "
	for _, c := range []struct{ option, origin string }{
		{"guests=0", `"hoarder"`},
		{"guests=1", `"User:hoarder"`},
	} {
		var first string
		r := Run(lightSchedule(t, lines+c.option), RunOptions{Event: func(_ int32, e *event.Event) {
			if e.Kind == event.StateRejected && first == "" {
				first = e.Note
			}
		}})
		want := `rejected a request of client id "hoarder" of ` + c.origin
		if r.Verdict() != Passed || !strings.HasPrefix(first, want) {
			t.Errorf("%s: %s %s; the first rejection is %q", c.option, r.Verdict(), r.Reason(), first)
		}
	}
}
