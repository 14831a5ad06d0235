//go:build unix

package procgroup

import (
	"context"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// start gives the command a process group of its own, and a variable that marks descendants which
// leave the group.
func start(cmd *exec.Cmd, mark string) (kill, release func(), err error) {
	cmd.Env = append(cmd.Environ(), mark)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	release = dieWithParent(cmd.SysProcAttr)
	if err := cmd.Start(); err != nil {
		release()
		return nil, nil, err
	}
	return func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // the group may be empty
		_ = cmd.Process.Kill()                              // it may have left the group
		killMarked(mark)
	}, release, nil
}

// UntilHangUp returns a context that ends on SIGHUP and SIGQUIT, and keeps a closed output pipe from
// ending the process. The terminal does not signal the groups of Run, so this process must survive
// to kill them.
func UntilHangUp(parent context.Context) (context.Context, context.CancelFunc) {
	signals := []os.Signal{syscall.SIGQUIT}
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(parent, signals...)
	pipes := make(chan os.Signal, 1)
	signal.Notify(pipes, syscall.SIGPIPE)
	return ctx, func() {
		signal.Stop(pipes)
		stop()
	}
}
