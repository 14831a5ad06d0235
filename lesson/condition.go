package lesson

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim/schedule"
	"time"
)

// Condition is a fact and what it has to be, as "isr = 1,2" or "unavailable of reader < 3s".
type Condition struct {
	Fact Fact
	Is   string // =, !=, <, <=, > or >=
	Want Value
}

// String is the condition as a lesson has it.
func (c Condition) String() string { return fmt.Sprintf("%s %s %s", c.Fact, c.Is, c.Want) }

// comparison finds the sign of a condition, also those that word processors make of it.
var comparison = regexp.MustCompile(`^(.*?)\s*(!=|<=|>=|=|<|>|≠|≤|≥)\s*(.*)$`)

// signs are what word processors make of ours.
var signs = strings.NewReplacer("≠", "!=", "≤", "<=", "≥", ">=")

// parseCondition reads a condition. A fact that does not say when means the given time.
func parseCondition(text string, s *schedule.Schedule, at time.Duration) (c Condition, err error) {
	m := comparison.FindStringSubmatch(text)
	if m == nil {
		return c, fmt.Errorf("%q compares nothing: write it as in lost = 0", text)
	}
	if c.Fact, err = parseFact(m[1], s, at); err != nil {
		return c, err
	}
	c.Is = signs.Replace(m[2])
	if c.Want, err = parseValue(m[3], c.Fact.kind.unit); err != nil {
		return c, err
	}
	if c.Want.unit == word && c.Is != "=" && c.Is != "!=" {
		return c, fmt.Errorf("%s can be = or != something, and not %s", c.Fact.kind.name, c.Is)
	}
	return c, nil
}

// Holds reports whether a run has shown what the condition wants.
func (c Condition) Holds(s *Seen) bool {
	is := s.Value(c.Fact)
	if c.Want.unit == word {
		return (is.text == c.Want.text) == (c.Is == "=")
	}
	if is.unit == word { // the run has no such number
		return false
	}
	sign := 0
	switch {
	case is.number < c.Want.number:
		sign = -1
	case is.number > c.Want.number:
		sign = 1
	}
	return slices.Contains(signsOf[c.Is], sign)
}

// signsOf are the signs of the difference with which a comparison holds.
var signsOf = map[string][]int{
	"=": {0}, "!=": {-1, 1}, "<": {-1}, "<=": {-1, 0}, ">": {1}, ">=": {0, 1},
}
