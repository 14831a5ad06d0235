package measure

import (
	"slices"
	"testing"
)

func TestAStretchOfStaleReadsEndsWithAFreshReadOrTheFault(t *testing.T) {
	w := watched(away)
	w.Wrote(0, start+5*second, start+5*second, true)
	w.Fetched(0, 0, start+7*second)
	w.Fetched(0, 0, start+8*second)
	w.Read(0, 1, start+5*second, start+8*second+1)
	w.Fetched(0, 1, start+8*second+1)
	w.Wrote(0, start+8*second+2, start+8*second+2, true)
	w.Fetched(0, 0, start+10*second)
	w.Fetched(0, 0, start+18*second) // after the fault
	want := []Stretch{{start + 7*second, start + 8*second}, {start + 10*second, start + 10*second}}
	if got := w.StaleStretches(0); !slices.Equal(got, want) {
		t.Errorf("stretches %v, want %v", got, want)
	}
}
