package main

import (
	"os"
	"strconv"
	"strings"
	"testing"
)

// memoryKiB is a field of a process' status.
func memoryKiB(t *testing.T, process, field string) int {
	t.Helper()
	status, err := os.ReadFile("/proc/" + process + "/status")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), field+":")
	kib, err := strconv.Atoi(strings.Fields(rest)[0])
	if err != nil {
		t.Fatal(err)
	}
	return kib
}

// A node without clients is small soon after its start, whatever that took.
func TestIdleNodeHasLessThan15MBResident(t *testing.T) {
	t.Parallel()
	p := single(t)
	pid := strconv.Itoa(p.process.PID())
	eventually(t, "less than 15 MB are resident", func() bool { return memoryKiB(t, pid, "VmRSS") < 15_000_000/1024 })
}
