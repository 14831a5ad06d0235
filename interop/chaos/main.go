package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/internal/testkit/skips"
	"github.com/lockstep/lockstep/interop/chaos/internal/netns"
)

// oldCommit is the release that the cluster starts with and returns to.
const oldCommit = "f5e87f1"

var (
	errSkipped  = errors.New("skipped")
	errViolated = errors.New("failed")
)

type options struct {
	duration time.Duration
	seed     uint64
	dir      string
	json     string
	check    string
	binaries []string // the old and the new lockstepd; set only in the child process
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := dispatch(ctx, parseFlags())
	stop()
	switch {
	case err == nil:
	case errors.Is(err, errSkipped):
		fmt.Println("chaos:", err)
		skips.Record("chaos", err.Error())
		if os.Getenv("CI") != "" {
			os.Exit(2)
		}
	case errors.Is(err, errViolated):
		fmt.Println("chaos:", err)
		os.Exit(1)
	default:
		fmt.Fprintln(os.Stderr, "chaos:", err)
		os.Exit(2)
	}
}

func parseFlags() (o options) {
	pflag.DurationVar(&o.duration, "for", 20*time.Minute, "minimum duration of the run")
	pflag.Uint64Var(&o.seed, "seed", 0, "seed of the faults (default: random)")
	pflag.StringVar(&o.dir, "dir", "", "create the run's directory in `DIR`, and always keep it")
	pflag.StringVar(&o.json, "json", "", "write the result to `FILE`")
	pflag.StringVar(&o.check, "check", "", "only check the finished run in `DIR`")
	pflag.StringArrayVar(&o.binaries, "binary", nil, "")
	pflag.Lookup("binary").Hidden = true
	pflag.Parse()
	if !pflag.Lookup("seed").Changed {
		o.seed = uint64(rand.Uint32())
	}
	return o
}

func dispatch(ctx context.Context, o options) error {
	switch {
	case pflag.NArg() > 0:
		return fmt.Errorf("unexpected argument %q", pflag.Arg(0))
	case o.duration <= 0:
		return fmt.Errorf("--for is %v, but must be positive", o.duration)
	case len(o.binaries) == 2:
		return record(ctx, o)
	case o.check != "":
		return checkRun(o.check, o.json)
	}
	err := runAndCheck(ctx, o)
	if errors.Is(err, errSkipped) {
		if err := saveSkipped(o.json, err); err != nil {
			return err
		}
	}
	return err
}

func runAndCheck(ctx context.Context, o options) error {
	if err := netns.Available(ctx); err != nil {
		return fmt.Errorf("%w, %w", errSkipped, err)
	}
	old, err := harness.BuildCommit(ctx, "lockstepd", oldCommit)
	if errors.Is(err, harness.ErrNoCommit) {
		return fmt.Errorf("%w, %w %s", errSkipped, harness.ErrNoCommit, oldCommit)
	} else if err != nil {
		return err
	}
	dir, err := createDir(o.dir)
	if err != nil {
		return err
	}
	fmt.Printf("chaos: seed %d, %v, in %s\n", o.seed, o.duration, dir)
	if err := runIsolated(ctx, o, dir, old); err != nil {
		return fmt.Errorf("the run in %s did not finish: %w", dir, err)
	}
	if err := checkRun(dir, o.json); err != nil || o.dir != "" {
		return err
	}
	return os.RemoveAll(dir)
}

// createDir creates a new directory in parent, or in the temporary directory if parent is empty.
func createDir(parent string) (string, error) {
	if parent != "" {
		if err := os.MkdirAll(parent, 0o755); err != nil {
			return "", err
		}
	}
	dir, err := os.MkdirTemp(parent, "chaos-")
	if err != nil {
		return "", err
	}
	return filepath.Abs(dir)
}

// runIsolated builds this tree, and calls record in a child process with a network of its own.
func runIsolated(ctx context.Context, o options, dir, old string) error {
	current, err := harness.Build(ctx, "lockstepd", dir)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	child := harness.Command(ctx, self, "--for", o.duration.String(), "--seed", fmt.Sprint(o.seed),
		"--dir", dir, "--binary", old, "--binary", current)
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	if err := netns.Isolate(child); err != nil {
		return err
	}
	return child.Run()
}
