package cli

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/lockstep/lockstep/sim"
)

// neverReturns stops the simulated time, as a core that spins does. It ends with the test's process.
var neverReturns = sim.Checker{Name: "never-returns", Compares: "nothing", Start: func(*sim.Check) {
	fmt.Fprintln(os.Stderr, "stuck")
	_, _ = io.Copy(io.Discard, os.Stdin)
	os.Exit(1)
}}

func TestOneSignalEndsAReplayThatIsStuck(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no SIGTERM")
	}
	t.Parallel()
	cmd := exec.Command(os.Args[0], "replay", "--quiet", "--seed", "1")
	if _, err := cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	pipe, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	stderr := bufio.NewReader(pipe)
	if line, err := stderr.ReadString('\n'); line != "stuck\n" {
		t.Fatalf("%q, %v", line, err)
	}
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	rest, _ := io.ReadAll(stderr) // until the process exits
	_ = cmd.Wait()                // the exit code has the result
	if code := cmd.ProcessState.ExitCode(); code != exitInterrupted ||
		!strings.Contains(string(rest), "has not stopped") {
		t.Errorf("exit code %d: %s", code, rest)
	}
}
