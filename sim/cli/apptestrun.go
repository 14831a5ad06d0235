package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/cli/internal/procgroup"
)

// testCommand is the command of lockstep test.
type testCommand struct {
	args    []string
	cluster serveFlags
}

// run implements appfuzz.Test.
func (c *testCommand) run(ctx context.Context, t appfuzz.Trial) (out appfuzz.Outcome, err error) {
	r, err := startRun(c.cluster, t)
	if err != nil {
		return out, err
	}
	out, err = c.execute(ctx, t.Timeout, r.environment...)
	recording, stopErr := r.close()
	if stopErr != nil {
		return out, fmt.Errorf("seed %d: the cluster failed, not the test: %w", t.Seed, stopErr)
	}
	out.Recording = recording
	return out, err
}

// environment has the variables that tell the command about a cluster.
func environment(n *serve.Notice) []string {
	env := []string{
		"KAFKA_BOOTSTRAP_SERVERS=" + n.Brokers, "LOCKSTEP_CONTROL=" + n.Control,
		fmt.Sprint("LOCKSTEP_SEED=", n.Seed),
	}
	if program, err := os.Executable(); err == nil {
		env = append(env, "LOCKSTEP="+program) // the clients' lockstep serve must be this version
	}
	return append(env, accessEnvironment(n.Security)...)
}

// execute runs the command with additional environment variables.
func (c *testCommand) execute(ctx context.Context, timeout time.Duration,
	env ...string) (out appfuzz.Outcome, err error) {
	output, err := os.CreateTemp("", "lockstep-output-*")
	if err != nil {
		return out, err
	}
	if os.Remove(output.Name()) != nil { // Windows removes no open file
		defer os.Remove(output.Name())
	}
	defer output.Close()
	cmd := exec.Command(c.args[0], c.args[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), output, output
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	began := time.Now()
	started, err := procgroup.Run(ctx, cmd)
	out.Took = time.Since(began)
	switch {
	case !started:
		return out, fmt.Errorf("cannot run the test: %w", err)
	case err == nil:
		return out, nil
	case ctx.Err() != nil:
		out.Failure, out.TimedOut = fmt.Sprintf("timed out after %s", timeout), true
	default:
		out.Failure = err.Error()
	}
	out.Output, err = readEnd(output)
	if !out.TimedOut {
		out.Failure = appfuzz.WithAssertion(out.Failure, out.Output)
	}
	return out, err
}

// readEnd reads the end of a command's output.
func readEnd(f *os.File) (string, error) {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return "", err
	}
	b := make([]byte, min(size, 2*appfuzz.MaxOutput))
	_, err = f.ReadAt(b, size-int64(len(b)))
	return string(b), err
}
