package settings

import (
	_ "embed"
	"strconv"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

//go:embed thresholds.txt
var thresholdsText string

// ThresholdNames returns the names of all thresholds.
func ThresholdNames() (names []string) {
	for _, words := range linesOf(thresholdsText) {
		names = append(names, words[0])
	}
	return names
}

// Thresholds lowers no threshold in one of four seeds, and each with a chance of 1/6 in the others.
func Thresholds(seed uint64) (lowered []buggify.Threshold) {
	if virtual.Rand(seed, "thresholds").IntN(4) == 0 {
		return nil
	}
	for _, words := range linesOf(thresholdsText) {
		name, values := words[0], words[1:]
		if r := virtual.Rand(seed, "threshold/"+name); r.IntN(6) == 0 {
			n, err := strconv.Atoi(values[r.IntN(len(values))])
			if err != nil {
				panic("thresholds.txt: " + err.Error())
			}
			lowered = append(lowered, buggify.Threshold{Name: name, Value: n})
		}
	}
	return lowered
}

// LeastThreshold returns the lowest value that the core can work with: 0 if seeds draw that, and
// else 1. ok is false for an unknown name.
func LeastThreshold(name string) (least int, ok bool) {
	for _, words := range linesOf(thresholdsText) {
		if words[0] == name {
			least, _ = strconv.Atoi(words[1])
			return min(least, 1), true
		}
	}
	return 0, false
}
