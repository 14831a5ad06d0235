//go:build !linux

package netns

import (
	"errors"
	"os/exec"
)

var errNotLinux = errors.New("it needs Linux")

// Isolate needs Linux.
func Isolate(*exec.Cmd) error { return errNotLinux }

func newNamespace() (string, error) { return "", errNotLinux }
