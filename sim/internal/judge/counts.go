package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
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

// FormatCheckers lists checkers with their counts, in the order of the table. Custom checkers come
// last.
func FormatCheckers(counts map[string]int64) string {
	place := func(name string) int {
		if at := slices.IndexFunc(table[:], func(r Row) bool { return r.Name == name }); at >= 0 {
			return at
		}
		return len(table)
	}
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(place(a), place(b)), strings.Compare(a, b))
	})
	for i, name := range names {
		names[i] = fmt.Sprintf("%s %d", name, counts[name])
	}
	return strings.Join(names, ", ")
}
