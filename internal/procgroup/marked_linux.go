package procgroup

import (
	"bytes"
	"os"
	"runtime"
	"strconv"
	"syscall"
)

// dieWithParent has the kernel kill the command if this process is killed. The kernel watches the
// thread that starts the command, so the goroutine keeps its thread until release.
func dieWithParent(attr *syscall.SysProcAttr) (release func()) {
	attr.Pdeathsig = syscall.SIGKILL
	runtime.LockOSThread()
	return runtime.UnlockOSThread
}

// killMarked kills the processes that have inherited a variable, such as daemons. It repeats while
// it finds new ones, because a process may fork during the scan.
func killMarked(variable string) {
	killed := map[int]bool{}
	for before := -1; before < len(killed); {
		before = len(killed)
		entries, _ := os.ReadDir("/proc") // without /proc, only the group is killed
		for _, e := range entries {
			pid, err := strconv.Atoi(e.Name())
			if err != nil || killed[pid] {
				continue
			}
			environment, _ := os.ReadFile("/proc/" + e.Name() + "/environ")
			if bytes.Contains(environment, []byte(variable)) {
				_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
				killed[pid] = true
			}
		}
	}
}
