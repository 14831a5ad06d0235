package mutant

import (
	"time"

	"golang.org/x/sys/unix"
)

// limitProcess lets the kernel end a mutant that loops or allocates without end. A process that
// has already exited needs no limit, so errors do not matter.
func limitProcess(pid int, cpu time.Duration) {
	const memory = 4 << 30
	seconds := uint64(cpu / time.Second)
	_ = unix.Prlimit(pid, unix.RLIMIT_CPU, &unix.Rlimit{Cur: seconds, Max: seconds}, nil)
	_ = unix.Prlimit(pid, unix.RLIMIT_DATA, &unix.Rlimit{Cur: memory, Max: memory}, nil)
}
