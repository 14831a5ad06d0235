package daemon

import (
	"fmt"
	"os"
	"strings"

	"github.com/lockstep/lockstep/metrics"
)

// readHost reads what Linux says of the process's disks; nothing elsewhere.
func readHost() (h metrics.Host) {
	text, err := os.ReadFile("/proc/self/io")
	if err != nil {
		return h
	}
	for line := range strings.SplitSeq(string(text), "\n") {
		_, _ = fmt.Sscanf(line, "read_bytes: %d", &h.DiskRead) // of other lines nothing is read
		_, _ = fmt.Sscanf(line, "write_bytes: %d", &h.DiskWritten)
	}
	return h
}
