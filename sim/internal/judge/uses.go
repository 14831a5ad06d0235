package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// use is what one run has done with one waiver.
type use struct {
	by          [numCheckers]bool
	times       int64
	first, last scheduler.Instant
	harms       []*harm.Harm // behind the uses
}

func (u *use) note(now scheduler.Instant, h *harm.Harm) {
	if u.times++; u.times == 1 {
		u.first = now
	}
	u.last = now
	if h != nil && !slices.Contains(u.harms, h) {
		u.harms = append(u.harms, h)
	}
}

// Excuse is an excuse as package check exports it. It has the number of its Waiver.
type Excuse uint8

func (x Excuse) String() string { return Waiver(x).String() }

// Text is the excuse in a sentence.
func (x Excuse) Text() string { return Waiver(x).Row().Text }

// Excuses are what the checkers of one run have excused.
type Excuses struct {
	Taken [NumExcuses]bool
}

// Exemptions has the uses of all waivers in one run.
type Exemptions [numWaivers]use

// Runs returns the count 1 for each exemption that the run has used, by name.
func (e *Exemptions) Runs() map[string]int64 {
	runs := map[string]int64{}
	for w := NumExcuses; w < numWaivers; w++ {
		if e[w].times > 0 {
			runs[w.String()] = 1
		}
	}
	return runs
}

// FormatExemptions lists exemptions with their numbers of runs, the most frequent first.
func FormatExemptions(runs map[string]int64) string {
	names := slices.SortedFunc(maps.Keys(runs), func(a, b string) int {
		return cmp.Or(cmp.Compare(runs[b], runs[a]), strings.Compare(a, b))
	})
	for i, name := range names {
		names[i] = fmt.Sprintf("%s %d", name, runs[name])
	}
	return strings.Join(names, ", ")
}
