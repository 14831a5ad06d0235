package share

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/sharestate"
)

func TestInvariantsOfAPartitionFire(t *testing.T) {
	for want, all := range map[string][]run{
		"":                  {{first: 0, last: 4}, {first: 5, last: 9, state: sharestate.Archived}},
		"overlaps":          {{first: 0, last: 4}, {first: 4, last: 6}},
		"after the end":     {{first: 10, last: 11}},
		"has not moved":     {{first: 0, last: 4, state: sharestate.Acknowledged}},
		"no write has run ": {{first: 0, last: 4, storing: true}},
	} {
		func() {
			defer func() {
				v, fired := recover().(invariant.Violation)
				if fired != (want != "") || !strings.Contains(v.Text, want) {
					t.Errorf("got violation %q, want %q", v.Text, want)
				}
			}()
			(&Partition{runs: runs{end: 10, all: all}}).checkInvariants()
		}()
	}
}
