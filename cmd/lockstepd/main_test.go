package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// program is the path of the lockstepd under test, built once.
var program string

func TestMain(m *testing.M) {
	// The tests mostly wait. A -parallel on the command line overrides this default.
	flag.Set("test.parallel", fmt.Sprint(min(4*runtime.GOMAXPROCS(0), 16)))
	flag.Parse()
	os.Unsetenv("COLUMNS") // wrapped output would not match
	syscall.Umask(0o022)   // a stricter one would hide files that other users can read
	if testing.Short() {
		os.Exit(m.Run())
	}
	os.Exit(buildAndRun(m))
}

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

// daemonCommand returns a command that runs lockstepd. With -short it skips the test.
func daemonCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	if testing.Short() {
		t.Skip("runs lockstepd as a process")
	}
	return harness.Command(context.Background(), program, args...)
}
