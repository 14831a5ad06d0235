package config

import (
	"fmt"
	"slices"
	"strings"
)

// CordonedLogDirs is the key that names the log directories that get no new partitions (KIP-1066). An
// administrator sets it for one broker while it runs, to empty a disk or a broker.
const CordonedLogDirs = "cordoned.log.dirs"

// anyLogDir stands for all log directories of the broker.
const anyLogDir = "*"

// CordonedDirs are those of LogDirs that get no new partitions.
func (c *Config) CordonedDirs(dynamic Dynamic) (cordoned []string) {
	value, _ := c.BrokerValue(CordonedLogDirs, dynamic)
	named := SplitList(value)
	for _, dir := range c.LogDirs {
		if slices.Contains(named, anyLogDir) || slices.ContainsFunc(named, func(n string) bool { return isSameDir(n, dir) }) {
			cordoned = append(cordoned, dir)
		}
	}
	return cordoned
}

// CheckCordoned refuses a value of CordonedLogDirs that names what is no log directory of this broker.
func (c *Config) CheckCordoned(value string) error {
	for _, named := range SplitList(value) {
		if named != anyLogDir && !slices.ContainsFunc(c.LogDirs, func(dir string) bool { return isSameDir(named, dir) }) {
			return fmt.Errorf("%s: %s is not one of the log directories %s", CordonedLogDirs, named, strings.Join(c.LogDirs, ", "))
		}
	}
	return nil
}

func isSameDir(a, b string) bool { return strings.TrimRight(a, "/") == strings.TrimRight(b, "/") }
