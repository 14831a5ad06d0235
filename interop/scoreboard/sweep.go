package scoreboard

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

// Sweep is the result of lockstep test --app for a client in a role. Its other fields are parts of
// that command's JSON.
type Sweep struct {
	Client, Version, Role string
	recorded.Origin
	Points, Pairs struct{ All, Reached int }
	Failures      []SweepFailure `json:",omitempty"`
	Warnings      []SweepWarning `json:",omitempty"`
}

// SweepFailure is the points that have failed in one way.
type SweepFailure struct {
	Point       string
	OtherPoints []string `json:",omitempty"`
	Reason      string
	KnownBug    struct{ Name string } `json:",omitzero"`
}

// SweepWarning is the points after which an application did something that breaks no guarantee.
type SweepWarning struct {
	Kind, Text string
	Where      []string
}

// WithSweep returns the sweeps with s in place of an earlier one of its client and role.
func WithSweep(all []Sweep, s Sweep) []Sweep {
	order := func(a, b Sweep) int {
		return cmp.Or(cmp.Compare(a.Client, b.Client), cmp.Compare(a.Role, b.Role))
	}
	all = append(slices.DeleteFunc(all, func(old Sweep) bool { return order(old, s) == 0 }), s)
	slices.SortFunc(all, order)
	return all
}

//go:embed sweep.txt
var pageSweep string

// sweepSection is the part of the page with the sweeps and their findings.
func sweepSection(all []Sweep) string {
	var rows strings.Builder
	for _, s := range all {
		fmt.Fprintln(&rows, s)
	}
	return fmt.Sprintf(pageSweep, &rows)
}

// String is the sweep's row on the page.
func (s Sweep) String() string {
	var failures []string
	for _, f := range s.Failures {
		name := fmt.Sprintf("%q", f.Point)
		if bug := f.KnownBug.Name; bug != "" {
			name = fmt.Sprintf("[%s](#%[1]s)", bug)
		}
		failures = append(failures, fmt.Sprintf("%s (%d)", name, 1+len(f.OtherPoints)))
	}
	var kinds []string
	places := map[string]int{}
	for _, w := range s.Warnings {
		if places[w.Kind] == 0 {
			kinds = append(kinds, w.Kind)
		}
		places[w.Kind] += len(w.Where)
	}
	for i, kind := range kinds {
		kinds[i] = fmt.Sprintf("%s (%d)", kind, places[kind])
	}
	return fmt.Sprintf("| %s %s | %s | %d of %d | %d of %d | %s | %s |", s.Client, s.Version, s.Role,
		s.Points.Reached, s.Points.All, s.Pairs.Reached, s.Pairs.All,
		cmp.Or(strings.Join(failures, ", "), "–"), cmp.Or(strings.Join(kinds, ", "), "–"))
}
