package judge

import (
	"maps"
	"slices"
)

// Counter counts the comparisons of one run. It is an array because checkers count on hot paths.
type Counter [numCheckers]int64

// Named returns the counts by checker name, without the checkers that compared nothing.
func (c *Counter) Named() map[string]int64 {
	named := map[string]int64{}
	for id, n := range c {
		if n > 0 {
			named[ID(id).String()] = n
		}
	}
	return named
}

// Idle returns the names of the checkers that compared nothing. Custom checkers, which have an
// entry even if it is zero, come first, so that an abridged list has them.
func Idle(compared map[string]int64) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(compared)) {
		if compared[name] == 0 {
			names = append(names, name)
		}
	}
	for _, row := range table {
		if _, hasEntry := compared[row.Name]; !hasEntry {
			names = append(names, row.Name)
		}
	}
	return names
}
