package fuzz

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim/words"
)

// InconclusiveSeeds are the seeds that were inconclusive for one reason.
type InconclusiveSeeds struct {
	Reason string `json:"reason"`
	Seeds  uint64 `json:"seeds"`
	First  uint64 `json:"firstSeed"`
	Repro  string `json:"repro"` // of the first seed
}

// addInconclusive keeps the most frequent reason first. The order of the calls does not matter.
func (f *Fuzz) addInconclusive(r *Record) {
	const noEffect = "no fault changed anything"
	reason := strings.TrimPrefix(r.Reason, "the run was ")
	if strings.HasPrefix(reason, noEffect) {
		reason = noEffect // without the seed's faults
	}
	at := slices.IndexFunc(f.inconclusive, func(x InconclusiveSeeds) bool {
		return x.Reason == reason
	})
	if at < 0 {
		at = len(f.inconclusive)
		f.inconclusive = append(f.inconclusive, InconclusiveSeeds{Reason: reason, First: r.Seed})
	}
	x := &f.inconclusive[at]
	x.Seeds, x.First = x.Seeds+1, min(x.First, r.Seed)
	x.Repro = fmt.Sprintf("lockstep replay --seed %d%s", x.First, r.Flags())
	slices.SortFunc(f.inconclusive, func(a, b InconclusiveSeeds) int {
		return cmp.Or(cmp.Compare(b.Seeds, a.Seeds), cmp.Compare(a.First, b.First))
	})
}

// text is the value of the summary's row.
func (x *InconclusiveSeeds) text() string {
	if x.Seeds == 1 {
		return fmt.Sprintf("seed %d: %s", x.First, x.Reason)
	}
	return fmt.Sprintf("seed %d and %s more: %s", x.First, words.Thousands(x.Seeds-1), x.Reason)
}
