//go:build !darwin

package budget

// systemMemory is the machine's memory where /proc/meminfo does not report it: not known.
func systemMemory() int64 { return 0 }
