// Package harness runs real processes for tests and benchmarks. It reserves their ports, builds
// the programs of this repository, and starts and stops them. A Cluster configures, formats and
// starts nodes of lockstepd and Apache Kafka.
package harness

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Process is one start of a program. Its methods may be called concurrently.
type Process struct {
	Started time.Time // just before the fork

	cmd     *exec.Cmd
	logFile string
	from    int64         // the position in logFile at which this process began to write
	exited  chan struct{} // closed after err is set
	err     error
}

// Start starts cmd and appends its output to logFile, except for a stream that cmd redirects.
// On Linux the process dies with this one.
//
// Unless cmd has its own environment, it does not inherit GOGC: that is set for the compiler and
// the tests, and a server must run with its default.
func Start(cmd *exec.Cmd, logFile string) (*Process, error) {
	log, err := os.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer log.Close() // the process has its own descriptor
	before, err := log.Stat()
	if err != nil {
		return nil, err
	}
	if cmd.Stdout == nil {
		cmd.Stdout = log
	}
	if cmd.Stderr == nil {
		cmd.Stderr = log
	}
	if cmd.Env == nil {
		isGOGC := func(v string) bool { return strings.HasPrefix(v, "GOGC=") }
		cmd.Env = slices.DeleteFunc(cmd.Environ(), isGOGC)
	}
	dieWithParent(cmd)
	p := &Process{cmd: cmd, logFile: logFile, from: before.Size(), exited: make(chan struct{})}
	started := make(chan error)
	go p.run(started)
	if err := <-started; err != nil {
		return nil, err
	}
	return p, nil
}

func (p *Process) run(started chan<- error) {
	// Linux takes the forking thread for the parent, so no other goroutine may end that thread.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	p.Started = time.Now()
	err := p.cmd.Start()
	started <- err
	if err == nil {
		p.err = p.cmd.Wait()
		close(p.exited)
	}
}

// PID returns the process id.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Running reports whether the process has not exited yet. It is false for nil.
func (p *Process) Running() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// Wait waits for the exit, and returns an error unless the exit code is 0.
func (p *Process) Wait() error {
	<-p.exited
	return p.err
}

// ExitCode waits for the exit. It returns -1 if a signal ended the process.
func (p *Process) ExitCode() int {
	<-p.exited
	return p.cmd.ProcessState.ExitCode()
}

// Signal sends a signal. It returns os.ErrProcessDone if the process has exited.
func (p *Process) Signal(s os.Signal) error { return p.cmd.Process.Signal(s) }

// Kill is kill -9, and waits for the exit. It does nothing for nil.
func (p *Process) Kill() {
	if p != nil {
		_ = p.cmd.Process.Kill() // it may have exited
		<-p.exited
	}
}

// Stop sends SIGTERM and waits for the exit. It kills the process if ctx ends first. It returns
// an error unless the shutdown was clean, and does nothing for nil.
func (p *Process) Stop(ctx context.Context) error {
	if p == nil {
		return nil
	}
	if p.Signal(syscall.SIGTERM) != nil { // it has exited, or this is Windows
		p.Kill()
	}
	select {
	case <-p.exited:
	case <-ctx.Done():
		p.Kill()
		return fmt.Errorf("waiting for %s to shut down: %w", p.name(), ctx.Err())
	}
	if p.name() == "java" && p.ExitCode() == 128+int(syscall.SIGTERM) {
		return nil // a JVM has this exit code after its shutdown hooks
	}
	return p.err
}

// Log returns what the process has logged, without what the file held before its start.
func (p *Process) Log() string {
	log, _ := os.ReadFile(p.logFile) // a deleted log is empty
	return string(log[min(p.from, int64(len(log))):])
}

// Await is Poll, but fails as soon as the process has exited. Its error has the end of the log.
func (p *Process) Await(ctx context.Context, what string, try func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	err := Poll(ctx, what, func() error {
		wasRunning := p.Running() // before try, which must see the last output
		err := try()
		if err != nil && !wasRunning {
			cancel()
			return fmt.Errorf("it has exited: %v", p.cmd.ProcessState)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("%w; %s ends:\n%s", err, p.logFile, Tail(p.Log()))
	}
	return nil
}

// AwaitLog waits until the process has logged text at least count times.
func (p *Process) AwaitLog(ctx context.Context, text string, count int) error {
	return p.Await(ctx, fmt.Sprintf("%s to log %q", p.name(), text), func() error {
		if n := strings.Count(p.Log(), text); n < count {
			return fmt.Errorf("found %d of %d", n, count)
		}
		return nil
	})
}

// AwaitReady waits until so many nodes of a lockstepd are ready: one, or those of --dev.
func (p *Process) AwaitReady(ctx context.Context, nodes int) error {
	return p.AwaitLog(ctx, "ready on ", nodes)
}

// AwaitListener waits until addr accepts connections.
func (p *Process) AwaitListener(ctx context.Context, addr string) error {
	return p.Await(ctx, p.name()+" to listen on "+addr, func() error {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		if err == nil {
			c.Close()
		}
		return err
	})
}

func (p *Process) name() string { return filepath.Base(p.cmd.Path) }
