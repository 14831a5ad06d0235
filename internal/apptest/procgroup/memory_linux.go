package procgroup

import (
	"fmt"
	"os"
	"strings"
)

// HasSpareMemory reports whether the machine and the container have room for more processes.
func HasSpareMemory() bool {
	const spare = 2 << 30
	read := func(file, after string) (n int64, ok bool) {
		text, _ := os.ReadFile(file) // a missing file has no number
		_, rest, _ := strings.Cut(string(text), after)
		_, err := fmt.Sscan(rest, &n)
		return n, err == nil
	}
	availableKiB, _ := read("/proc/meminfo", "MemAvailable:")
	limit, hasLimit := read("/sys/fs/cgroup/memory.max", "")
	used, _ := read("/sys/fs/cgroup/memory.stat", "anon ")
	return availableKiB<<10 >= spare && (!hasLimit || limit-used >= spare)
}
