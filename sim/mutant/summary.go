package mutant

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/sim"
)

// Summary is the outcome of hunting a bank, to be kept as a record.
type Summary struct {
	Build       string    `json:"build"` // of the program that hunted, with its commit if it was built from one
	Mutants     int       `json:"mutants"`
	Found       int       `json:"found"`
	ByDefault   int       `json:"foundByDefaultSeeds"`
	Missed      []string  `json:"missed"` // that must be found
	CoreSeconds float64   `json:"coreSeconds"`
	Faults      *int      `json:"medianFaults,omitempty"` // of the shrunk schedules
	Operations  *int      `json:"medianOperations,omitempty"`
	Shrinking   *float64  `json:"medianShrinkingCoreSeconds,omitempty"`
	Longest     *float64  `json:"longestShrinkingCoreSeconds,omitempty"`
	Reports     []*Report `json:"reports"`

	// FoundBy counts the reports by their FoundBy.
	FoundBy map[string]int `json:"foundBy,omitempty"`

	// Rated counts the schedules that were run under five other seed values, and Robust those that
	// failed under at least four.
	Rated  int `json:"rated,omitempty"`
	Robust int `json:"robust,omitempty"`
}

// Summarize sums reports up.
func Summarize(reports []*Report) *Summary {
	s := &Summary{Build: sim.Build(), Mutants: len(reports), Missed: Missed(reports), Reports: reports}
	s.FoundBy = map[string]int{}
	var faults, operations []int
	var shrinking []float64
	for _, r := range reports {
		if r.Found {
			s.Found++
			s.FoundBy[cmp.Or(r.FoundBy, bySeeds)]++
		}
		if r.ByDefault {
			s.ByDefault++
		}
		if r.OtherSeedsFailing != nil {
			if s.Rated++; isRobust(*r.OtherSeedsFailing) {
				s.Robust++
			}
		}
		s.CoreSeconds += r.CoreSeconds
		faults, operations, shrinking = add(faults, r.Faults), add(operations, r.Operations), add(shrinking, r.Shrinking)
	}
	s.Faults, s.Operations, s.Shrinking = median(faults), median(operations), median(shrinking)
	if len(shrinking) > 0 {
		longest := slices.Max(shrinking)
		s.Longest = &longest
	}
	return s
}

func add[T any](list []T, x *T) []T {
	if x == nil {
		return list
	}
	return append(list, *x)
}

// median is the middle of some numbers, of two the greater; nil if there is none.
func median[T cmp.Ordered](list []T) *T {
	if len(list) == 0 {
		return nil
	}
	slices.Sort(list)
	return &list[len(list)/2]
}

// String is one line: how many were found, and how small they became.
func (s *Summary) String() string {
	line := fmt.Sprintf("%d of %d found", s.Found, s.Mutants)
	if s.ByDefault > 0 {
		line += fmt.Sprintf(", %d by default seeds", s.ByDefault)
	}
	if s.FoundBy[byAssertion]+s.FoundBy[byUnitTest] > 0 {
		line += fmt.Sprintf("; first by a checker or crash %d, an assertion %d, a unit test %d",
			s.FoundBy[bySeeds], s.FoundBy[byAssertion], s.FoundBy[byUnitTest])
	}
	if s.Faults != nil {
		line += "; the median schedule has " + sim.Count(*s.Faults, "fault") + " and " + sim.Count(*s.Operations, "operation")
	}
	if s.Shrinking != nil {
		line += fmt.Sprintf(", after %.1f CPU seconds of shrinking, %.1f at most", *s.Shrinking, *s.Longest)
	}
	if s.Rated > 0 {
		line += fmt.Sprintf("; %d of %d fail under at least four of five other seed values",
			s.Robust, s.Rated)
	}
	return line
}
