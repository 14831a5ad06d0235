package s3server

import "syscall"

// diesWithParent has the kernel kill the server if the test is killed or times out.
func diesWithParent() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
