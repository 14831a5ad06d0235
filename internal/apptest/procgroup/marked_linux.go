package procgroup

import (
	"bytes"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// dieWithParent has the kernel kill the command if this process is killed. The kernel watches the
// thread that starts the command, so the goroutine keeps its thread until release.
func dieWithParent(attr *syscall.SysProcAttr) (release func()) {
	attr.Pdeathsig = syscall.SIGKILL
	runtime.LockOSThread()
	return runtime.UnlockOSThread
}

// killMarked kills the processes that have inherited a variable, such as daemons. A process may
// fork during a scan, and its environment reads as empty while it is inside execve. So the scans
// end after two in a row that found neither case, or after ten seconds.
func killMarked(variable string) {
	killed, buffer := map[int]bool{}, make([]byte, 2<<20)
	_, ownStart := stat("self")
	for quiet, began := 0, time.Now(); quiet < 2 && time.Since(began) < 10*time.Second; quiet++ {
		time.Sleep(time.Millisecond)
		entries, _ := os.ReadDir("/proc") // without /proc, only the group is killed
		for _, e := range entries {
			pid, err := strconv.Atoi(e.Name())
			if err != nil || killed[pid] {
				continue
			}
			isRunning, start := stat(e.Name())
			if start < ownStart {
				continue
			}
			switch environment, ok := readEnvironment(e.Name(), buffer); {
			case bytes.Contains(environment, []byte(variable)):
				_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
				killed[pid], quiet = true, -1
			case ok && len(environment) == 0 && isRunning:
				quiet = -1
			}
		}
	}
}

// readEnvironment uses a single read: an execve between two reads would cut the result short.
func readEnvironment(pid string, buffer []byte) (environment []byte, ok bool) {
	f, err := os.Open("/proc/" + pid + "/environ")
	if err != nil {
		return nil, false
	}
	defer f.Close()
	n, _ := f.Read(buffer)
	return buffer[:n], true
}

// stat reports whether a process runs or waits for the disk, as inside execve, and when it
// started. The start is 0 for a kernel thread and for a process that has exited.
func stat(pid string) (isRunning bool, start uint64) {
	const state, flags, startTime, kernelThread = 0, 6, 19, 0x200000 // fields after the name
	fields := statFields(pid)
	if len(fields) <= startTime {
		return false, 0
	}
	if bits, _ := strconv.ParseUint(fields[flags], 10, 64); bits&kernelThread != 0 {
		return false, 0
	}
	start, _ = strconv.ParseUint(fields[startTime], 10, 64)
	return fields[state] == "R" || fields[state] == "D", start
}

// statFields returns the fields of /proc/PID/stat after the name; none if the process has exited.
func statFields(pid string) []string {
	text, _ := os.ReadFile("/proc/" + pid + "/stat")
	return strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
}
