package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/internal/apptest/procgroup"
	"github.com/lockstep/lockstep/serve"
)

// testCommand is the command of lockstep test.
type testCommand struct {
	args    []string
	cluster serveFlags
}

// run implements appfuzz.Test.
func (c *testCommand) run(ctx context.Context, t appfuzz.Trial) (appfuzz.Outcome, error) {
	return withCluster(c.cluster, t, func(r *testRun) (appfuzz.Outcome, error) {
		return c.execute(ctx, t.Timeout, r.environment...)
	})
}

// withCluster runs a test against a fresh cluster, and adds the recording to its outcome.
func withCluster(flags serveFlags, t appfuzz.Trial,
	test func(*testRun) (appfuzz.Outcome, error)) (out appfuzz.Outcome, err error) {
	r, err := startRun(flags, t)
	if err != nil {
		return out, err
	}
	out, err = test(r)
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
	}
	status, hasTimedOut := err.Error(), ctx.Err() != nil
	if out.Output, err = readOutput(output); hasTimedOut {
		out.Failure = fmt.Sprintf("timed out after %s", timeout)
	} else {
		out.Failure = appfuzz.WithAssertion(status, out.Output)
	}
	return out, err
}

// readOutput reads a command's output. It omits the middle of an output that is too long.
func readOutput(f *os.File) (string, error) {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return "", err
	}
	parts := []io.Reader{io.NewSectionReader(f, 0, size)}
	if half := int64(appfuzz.MaxKept / 2); size > 2*half {
		parts = []io.Reader{
			io.NewSectionReader(f, 0, half), strings.NewReader(appfuzz.Omission),
			io.NewSectionReader(f, size-half, half),
		}
	}
	b, err := io.ReadAll(io.MultiReader(parts...))
	return string(b), err
}
