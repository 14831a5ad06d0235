package sharestate

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/invariant"
)

func TestInvariantsOfAStateFire(t *testing.T) {
	was, w := &State{LeaderEpoch: 2, Start: 5}, &Write{LeaderEpoch: 2, Start: -1}
	checkChange(was, was.with(w), w)
	for want, check := range map[string]func(){
		"state epoch":  func() { checkChange(was, &State{StateEpoch: 1, LeaderEpoch: 2, Start: 5}, w) },
		"leader epoch": func() { checkChange(was, &State{LeaderEpoch: 1, Start: 5}, w) },
		"start offset": func() { checkChange(was, &State{LeaderEpoch: 2, Start: 4}, w) },
		"snapshot":     func() { (&machine{states: map[Key]*State{{}: {at: 3}}}).checkPrunable(4) },
	} {
		func() {
			defer func() {
				if v, _ := recover().(invariant.Violation); !strings.Contains(v.Text, want) {
					t.Errorf("got violation %q, want %q", v.Text, want)
				}
			}()
			check()
		}()
	}
}
