package procgroup

import (
	"context"
	"crypto/rand"
	"os/exec"
)

// Process is a command that runs in the background, with its descendants.
type Process struct {
	pid    int
	mark   string // a variable that its descendants inherit
	cancel context.CancelFunc
	exited chan struct{}
	closed chan struct{}
	err    error
}

// Start starts cmd. Its descendants may outlive it, until the caller calls Close.
func Start(cmd *exec.Cmd) (*Process, error) {
	ctx, cancel := context.WithCancel(context.Background())
	p := &Process{cancel: cancel, exited: make(chan struct{}), closed: make(chan struct{})}
	p.mark = "LOCKSTEP_RUN_" + rand.Text() + "=1"
	started := make(chan error)
	go func() { // start and release must run on one goroutine
		defer close(p.closed)
		kill, release, err := start(cmd, p.mark)
		if started <- err; err != nil {
			return
		}
		defer release()
		go func() {
			p.err = cmd.Wait()
			close(p.exited)
		}()
		<-ctx.Done()
		kill()
		<-p.exited
	}()
	if err := <-started; err != nil {
		cancel()
		return nil, err
	}
	p.pid = cmd.Process.Pid
	return p, nil
}

// Exited is closed when the command itself has exited.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// ExitError is the error of cmd.Wait. The command must have exited.
func (p *Process) ExitError() error { return p.err }

// Close kills the command and all its descendants. It returns the error of cmd.Wait.
func (p *Process) Close() error {
	p.cancel()
	<-p.closed
	return p.err
}
