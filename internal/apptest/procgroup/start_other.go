//go:build !unix && !windows

package procgroup

import (
	"errors"
	"os/exec"
)

func start(*exec.Cmd, string) (kill, release func(), err error) {
	return nil, nil, errors.New("this system cannot run commands")
}

// Shell returns a command that cannot start.
func Shell(line string) *exec.Cmd { return exec.Command(line) }
