package schedule

import (
	"fmt"
	"slices"
	"strings"
)

// CustomChecker is a checker that a program adds to the built-in ones. The text of a schedule has
// only its name, so a run of that text needs the program that has the code.
type CustomChecker struct {
	Name string
	Code any // set by sim.WithCheckers; nil after parsing
}

// maxCheckerName bounds a name, which appears in tables and on command lines.
const maxCheckerName = 64

// ValidateCheckerName rejects a name that a schedule's line or a flag cannot hold.
func ValidateCheckerName(name string) error {
	isAllowed := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' ||
			strings.ContainsRune("._-", r)
	}
	if name == "" || len(name) > maxCheckerName || strings.TrimFunc(name, isAllowed) != "" {
		return fmt.Errorf("checker name %q must have 1 to %d ASCII letters, digits, '.', '_' or '-'",
			name, maxCheckerName)
	}
	return nil
}

// addChecker names a checker, unless the schedule names it already.
func (s *Schedule) addChecker(name string) {
	if !slices.ContainsFunc(s.Checkers, func(c CustomChecker) bool { return c.Name == name }) {
		s.Checkers = append(s.Checkers, CustomChecker{Name: name})
	}
}

// addCheckers takes names with commas between them.
func (s *Schedule) addCheckers(names string) {
	for name := range strings.SplitSeq(names, ",") {
		if name != "" {
			s.addChecker(name)
		}
	}
}

func (s *Schedule) checkerNames() string {
	names := make([]string, len(s.Checkers))
	for i, c := range s.Checkers {
		names[i] = c.Name
	}
	return strings.Join(names, ",")
}
