package sim

import (
	"os"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/sim/check"
)

// Each excuse of the checkers is needed: its schedule passes with it, and breaks the promise without.
func TestEachExcuseIsNeeded(t *testing.T) {
	for i, row := range check.ExcuseRows() {
		if row.Name == check.MemberMisled.String() {
			continue // one seed in some ten thousand needs it: sim/check has a history that does
		}
		t.Run(row.Name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/excuses/" + row.Name + ".txt")
			if err != nil {
				t.Fatal(err)
			}
			s, err := ParseSchedule(string(text))
			if err != nil {
				t.Fatal(err)
			}
			want := Passed
			if row.Name == check.MetadataForked.String() {
				want = Inconclusive // most checkers stop
			}
			if r := Run(s, RunOptions{}); r.Verdict() != want || r.Stats.Excuses[i+1] == 0 {
				t.Errorf("with the excuse: %s %s; it took %s", r.Verdict(), r.Reason(), r.Stats.Excuses)
			}
			s.Options.Strict = row.Name
			if r := Run(s, RunOptions{}); r.Verdict() != Violated || !strings.HasPrefix(r.Reason(), row.Promise) {
				t.Errorf("without the excuse: %s %s; it excuses %s", r.Verdict(), r.Reason(), row.Promise)
			}
		})
	}
}
