package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// program is the path of the lockstepd under test, built once.
var program string

func TestMain(m *testing.M) { os.Exit(buildAndRun(m)) }

func buildAndRun(m *testing.M) int {
	dir, err := os.MkdirTemp("", "lockstepd-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return exitFailed
	}
	defer os.RemoveAll(dir)
	if program, err = harness.Build(context.Background(), "lockstepd", dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return exitFailed
	}
	os.Unsetenv("GOGC") // it is meant for the compiler and this process, not for lockstepd
	return m.Run()
}

// daemonCommand returns a command that runs lockstepd.
func daemonCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	return harness.Command(context.Background(), program, args...)
}
