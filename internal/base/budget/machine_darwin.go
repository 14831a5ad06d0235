package budget

import "golang.org/x/sys/unix"

// systemMemory is the machine's memory in bytes; 0 if it is not known.
func systemMemory() int64 {
	n, _ := unix.SysctlUint64("hw.memsize")
	return int64(n)
}
