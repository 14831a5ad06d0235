package harness

import (
	"os/exec"
	"syscall"
)

// dieWithParent has the kernel kill the process if the test is killed or times out.
func dieWithParent(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
}
