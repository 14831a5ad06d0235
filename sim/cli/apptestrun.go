package cli

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/appfuzz"
	"github.com/lockstep/lockstep/internal/procgroup"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim"
)

// testCommand is the command of lockstep test.
type testCommand struct {
	args    []string
	cluster *sim.Schedule
}

// run implements appfuzz.Test.
func (c *testCommand) run(ctx context.Context, t appfuzz.Trial) (out appfuzz.Outcome, err error) {
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return out, fmt.Errorf("the control API: %w", err)
	}
	defer l.Close()
	s := c.cluster.Clone()
	s.Scenario, s.Seed = "test", t.Seed
	doors, err := serve.Doors(s.Options.Cluster.Brokers, 0)
	if err != nil {
		return out, err
	}
	server, err := serve.Start(serve.Options{
		Schedule: s, Doors: doors, Speed: serve.Wall, Observer: t.Observer,
		WaitTimeout: t.WaitTimeout,
	})
	if err != nil {
		return out, err
	}
	control := &http.Server{Handler: server.Control(), ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = control.Serve(l) }()
	defer control.Close()
	out, err = c.execute(ctx, t.Timeout,
		"KAFKA_BOOTSTRAP_SERVERS="+strings.Join(server.Brokers(), ","),
		"LOCKSTEP_CONTROL=http://"+l.Addr().String(),
		fmt.Sprint("LOCKSTEP_SEED=", t.Seed))
	recording, stopErr := server.Stop()
	if stopErr != nil {
		return out, fmt.Errorf("seed %d: the cluster failed, not the test: %w", t.Seed, stopErr)
	}
	out.Recording = recording
	return out, err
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
