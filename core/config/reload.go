package config

import (
	"maps"
	"slices"
)

// Reload takes over what may change while a node runs from a newer reading of its file. It returns
// the keys that have changed, and those that wait for a restart.
func (c *Config) Reload(from *Config) (changed, waiting []string) {
	keys := slices.Collect(maps.Keys(c.values))           // order: sorted below
	keys = slices.AppendSeq(keys, maps.Keys(from.values)) // order: likewise
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		was, isOld := c.values[key]
		value, isNew := from.values[key]
		switch {
		case isOld == isNew && was == value:
		case !isReloadable(key, value):
			waiting = append(waiting, key)
		case isNew:
			c.values[key] = value
			changed = append(changed, key)
		default:
			delete(c.values, key)
			changed = append(changed, key)
		}
	}
	return changed, waiting
}

func isReloadable(key, value string) bool {
	return key == keyProfiles || IsDynamic(key) && CheckDynamic(key, value) == nil
}
