// Package steps counts the work of code that package instrument has rewritten. A step is a function
// call, a loop iteration, or an element that a function of package slices compares. Tests use the
// count instead of a clock, because it does not depend on the machine or its load.
//
// The counters are not safe for concurrent use. No product code imports this package.
package steps

import "slices"

// Sites is the number of counters. Source lines map to them by a hash.
const Sites = 1 << 16

// At holds the count of each site.
var At [Sites]int64

// movesPerStep is how many elements memmove shifts in the time of one step.
const movesPerStep = 16

// Take returns the steps since the last call, and the site that has most of them.
func Take() (total int64, busiest int) {
	for site, n := range At[:] {
		if total += n; n > At[busiest] {
			busiest = site
		}
	}
	clear(At[:])
	return total, busiest
}

// Index is slices.Index, counted.
func Index[S ~[]E, E comparable](site int, s S, v E) int {
	i := slices.Index(s, v)
	if i < 0 {
		At[site] += int64(len(s))
	} else {
		At[site] += int64(i)
	}
	return i
}

// Contains is slices.Contains, counted.
func Contains[S ~[]E, E comparable](site int, s S, v E) bool { return Index(site, s, v) >= 0 }

// Insert is slices.Insert, counted.
func Insert[S ~[]E, E any](site int, s S, i int, v ...E) S {
	At[site] += int64(len(s)-i) / movesPerStep
	return slices.Insert(s, i, v...)
}

// Delete is slices.Delete, counted.
func Delete[S ~[]E, E any](site int, s S, i, j int) S {
	At[site] += int64(len(s)-j) / movesPerStep
	return slices.Delete(s, i, j)
}
