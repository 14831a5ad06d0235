package netns

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

// Isolate makes a command start in a new network namespace, which it may configure.
func Isolate(cmd *exec.Cmd) error {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	attr := cmd.SysProcAttr
	attr.Cloneflags |= syscall.CLONE_NEWNET
	if os.Geteuid() != 0 {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	return nil
}

// newNamespace returns the path of a new namespace. An idle thread holds it until the exit.
func newNamespace() (path string, err error) {
	created := make(chan error)
	go func() {
		runtime.LockOSThread()
		path = fmt.Sprintf("/proc/%d/task/%d/ns/net", os.Getpid(), syscall.Gettid())
		created <- os.NewSyscallError("unshare", syscall.Unshare(syscall.CLONE_NEWNET))
		select {}
	}()
	err = <-created
	return path, err
}
