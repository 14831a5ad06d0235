package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	// A package's floor below packageGoal needs a reason, and so does a total below totalGoal.
	packageGoal = 70
	totalGoal   = 85

	// Any change of the simulator changes what the seeds draw, and so moves the coverage a little.
	// An update therefore leaves a margin: some percentage points, and in a small package at least
	// a few statements.
	packageMargin   = 2.0
	totalMargin     = 0.5
	statementMargin = 5
)

// floors is the table of the lowest coverage that each package may have.
type floors struct {
	comment string // the lines that begin with #
	rows    []*floor
}

type floor struct {
	name     string // a package's directory, or totalName
	percent  int
	excluded bool // the package is test support and does not count
	reason   string
}

// parseFloors reads lines of the form "package percent reason", where "-" excludes a package.
func parseFloors(text string) (*floors, error) {
	t := new(floors)
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0:
			continue
		case strings.HasPrefix(line, "#"):
			t.comment += line
			continue
		case len(fields) == 1:
			return nil, fmt.Errorf("%s has no floor", fields[0])
		case t.find(fields[0]) != nil:
			return nil, fmt.Errorf("%s has two rows", fields[0])
		}
		r := &floor{name: fields[0], excluded: fields[1] == "-"}
		r.reason = strings.Join(fields[2:], " ")
		if !r.excluded {
			var err error
			if r.percent, err = strconv.Atoi(fields[1]); err != nil {
				return nil, fmt.Errorf("the floor of %s is %q, not an integer", r.name, fields[1])
			}
		}
		t.rows = append(t.rows, r)
	}
	return t, nil
}

// String is the text that parseFloors reads.
func (t *floors) String() string {
	text := t.comment
	for _, r := range t.rows {
		percent := strconv.Itoa(r.percent)
		if r.excluded {
			percent = "-"
		}
		text += strings.TrimSpace(fmt.Sprintf("%-24s %3s  %s", r.name, percent, r.reason)) + "\n"
	}
	return text
}

func (t *floors) find(name string) *floor {
	if i := slices.IndexFunc(t.rows, func(r *floor) bool { return r.name == name }); i >= 0 {
		return t.rows[i]
	}
	return nil
}

// counted returns the packages that the table does not exclude.
func (t *floors) counted(packages []*coverage) []*coverage {
	return slices.DeleteFunc(slices.Clone(packages), func(c *coverage) bool {
		r := t.find(c.name)
		return r != nil && r.excluded
	})
}

// check returns an error for each package below its floor, and for each mistake in the table.
func (t *floors) check(packages []*coverage) (failures []error) {
	fail := func(format string, args ...any) {
		failures = append(failures, fmt.Errorf(format, args...))
	}
	measured := map[string]bool{}
	for _, c := range withTotal(packages) {
		measured[c.name] = true
		if r := t.find(c.name); r == nil {
			fail("%s has no row in %s", c.name, floorsFile)
		} else if c.percent() < float64(r.percent) {
			fail("%s: coverage is %.2f %%, below the floor of %d %%", c.name, c.percent(), r.percent)
		}
	}
	for _, r := range t.rows {
		switch {
		case r.excluded && r.reason == "":
			fail("%s is excluded without a reason in %s", r.name, floorsFile)
		case !r.excluded && !measured[r.name]:
			fail("%s has a row in %s, but is no package of the core", r.name, floorsFile)
		case r.percent < goalOf(r.name) && r.reason == "":
			fail("%s: the floor is %d %%; one below %d %% needs a reason in %s",
				r.name, r.percent, goalOf(r.name), floorsFile)
		}
	}
	return failures
}

func goalOf(name string) int {
	if name == totalName {
		return totalGoal
	}
	return packageGoal
}

// update sets each floor a little below the measured coverage, and keeps the exclusions.
// The margin never takes a floor below a goal that the coverage meets.
func (t *floors) update(packages []*coverage) {
	var rows []*floor
	for _, c := range withTotal(packages) {
		margin := max(packageMargin, 100*statementMargin/float64(max(c.statements, 1)))
		if c.name == totalName {
			margin = totalMargin
		}
		r := &floor{name: c.name, percent: int(max(c.percent()-margin, 0))}
		if goal := goalOf(c.name); c.percent() >= float64(goal) {
			r.percent = max(r.percent, goal)
		} else if old := t.find(c.name); old != nil {
			r.reason = old.reason
		}
		rows = append(rows, r)
	}
	t.rows = append(rows, slices.DeleteFunc(t.rows, func(r *floor) bool { return !r.excluded })...)
}
