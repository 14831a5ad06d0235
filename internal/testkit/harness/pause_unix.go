//go:build unix

package harness

import "syscall"

// Pause sends SIGSTOP: the process responds to nothing, and its connections stay open.
func (p *Process) Pause() error { return p.Signal(syscall.SIGSTOP) }

// Resume ends a Pause.
func (p *Process) Resume() error { return p.Signal(syscall.SIGCONT) }
