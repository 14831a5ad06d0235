package settings

import (
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// valuesByType returns valid values other than the default that a run of some seconds can notice.
// It returns none for free text.
func valuesByType(k *config.Key) []string {
	values := slices.Clone(k.Values)
	switch k.Type {
	case config.Boolean:
		values = []string{"false", "true"}
	case config.Double:
		values = []string{"0.01", "0.3", "0.9"}
	case config.Short, config.Int, config.Long:
		for _, n := range numbersFor(k.Name) {
			if k.Max != 0 {
				n = min(max(n, k.Min), k.Max)
			}
			values = append(values, strconv.FormatInt(n, 10))
		}
	}
	return slices.DeleteFunc(values, func(v string) bool {
		return v == k.Default || k.Check(v) != nil
	})
}

// numbersFor takes the unit from a key's name. Timers below 100 ms would cost too much CPU time.
func numbersFor(name string) []int64 {
	switch {
	case strings.HasSuffix(name, ".ms"):
		return []int64{100, 300, 1000, 3000}
	case strings.Contains(name, "bytes"), strings.HasSuffix(name, "buffer.size"):
		return []int64{256, 4096, 65536}
	}
	return []int64{1, 2, 3} // a count, or a time in seconds or a longer unit
}
