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

// Kill sends SIGKILL to the members.
func (p *Process) Kill() { p.signal(syscall.SIGKILL) }

// Terminate sends SIGTERM to the members.
func (p *Process) Terminate() { p.signal(syscall.SIGTERM) }

// Pause sends SIGSTOP to the members.
func (p *Process) Pause() { p.signal(syscall.SIGSTOP) }

// Resume sends SIGCONT to the members.
func (p *Process) Resume() { p.signal(syscall.SIGCONT) }

// signal reaches the process group, and on Linux also the descendants that have left it.
func (p *Process) signal(s syscall.Signal) {
	select {
	case <-p.closed: // another group may have the id by now
		return
	default:
	}
	outsiders := p.outsiders()  // before the signal orphans them
	_ = syscall.Kill(-p.pid, s) // the group may be empty
	for _, pid := range outsiders {
		_ = syscall.Kill(pid, s) // it may have exited
	}
}
