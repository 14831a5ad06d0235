// Package procgroup runs a command so that none of its descendants outlives it.
package procgroup

import (
	"context"
	"os/exec"
)

// Run starts cmd and waits until it exits or ctx ends. Then it kills the command and all its
// descendants. started is false if err is about the start; otherwise err is that of cmd.Wait.
//
// The command's output must go to files: a descendant could keep a pipe open.
func Run(ctx context.Context, cmd *exec.Cmd) (started bool, err error) {
	p, err := Start(cmd)
	if err != nil {
		return false, err
	}
	select {
	case <-p.Exited():
	case <-ctx.Done():
	}
	return true, p.Close()
}
