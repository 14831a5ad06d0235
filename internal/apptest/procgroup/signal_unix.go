//go:build unix

package procgroup

import (
	"os/exec"
	"syscall"
)

// HasSignals reports whether Terminate, Pause and Resume do what their names say.
const HasSignals = true

// Shell returns the command that runs a line of the system's shell.
func Shell(line string) *exec.Cmd { return exec.Command("sh", "-c", line) }

// Kill sends SIGKILL to the process group.
func (p *Process) Kill() { p.signal(syscall.SIGKILL) }

// Terminate sends SIGTERM to the process group.
func (p *Process) Terminate() { p.signal(syscall.SIGTERM) }

// Pause sends SIGSTOP to the process group.
func (p *Process) Pause() { p.signal(syscall.SIGSTOP) }

// Resume sends SIGCONT to the process group.
func (p *Process) Resume() { p.signal(syscall.SIGCONT) }

// HasMembers reports whether a process of the group is left.
func (p *Process) HasMembers() bool { return syscall.Kill(-p.pid, 0) == nil }

func (p *Process) signal(s syscall.Signal) {
	select {
	case <-p.closed: // another group may have the id by now
	default:
		_ = syscall.Kill(-p.pid, s) // the group may be empty
	}
}
