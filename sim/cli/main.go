// Package cli is the lockstep command as a library, for programs that add their own checkers.
package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lockstep/lockstep/internal/base/platform"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/schemata"
)

// The exit codes that are no verdict.
const (
	exitOK          = 0
	exitUsage       = 2
	exitInterrupted = 130
)

// memoryLimit is when the collector starts to run: until then nothing is collected, which makes the
// simulator twice as fast.
const memoryLimit = 1 << 30

// runsManySeeds lists the commands whose heap gets huge pages, which saves CPU time.
var runsManySeeds = []string{"campaign", "explore", "fuzz"}

// stopsWithin is how long replay and explain may run after a signal. A run looks for the signal only
// when its simulated time advances, so a core that spins would ignore it.
const stopsWithin = 5 * time.Second

// launched is when the process began.
var launched = time.Now()

// program is one call of lockstep.
type program struct {
	in       io.Reader
	out, err io.Writer
	ctx      context.Context // ends when the user interrupts
	checkers []sim.Checker   // of the program that calls Main

	printsLinks bool // --links or --page
}

func (p *program) interrupted() bool { return p.ctx.Err() != nil }

// exitCode is the exit code of work that has one, unless the user ended it before.
func (p *program) exitCode(code int) int {
	if p.interrupted() {
		return exitInterrupted
	}
	return code
}

// Main runs the lockstep command with the arguments of the process, and exits. Every schedule that
// fuzz, replay, shrink, explain, report or a campaign runs has the checkers.
func Main(checkers ...sim.Checker) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(-1)
	}
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(memoryLimit)
		if len(os.Args) > 1 && slices.Contains(runsManySeeds, os.Args[1]) {
			platform.UseHugePages(memoryLimit * 3 / 4)
		}
	}
	p := &program{in: os.Stdin, out: os.Stdout, err: os.Stderr, ctx: untilInterrupted()}
	p.checkers = checkers
	if _, err := schemata.Active(); err != nil {
		os.Exit(p.failed(err))
	}
	if len(os.Args) > 1 && (os.Args[1] == "replay" || os.Args[1] == "explain") {
		context.AfterFunc(p.ctx, exitIfStuck)
	}
	os.Exit(p.main(os.Args[1:]))
}

// untilInterrupted lets the first Ctrl-C or SIGTERM end the work with its summary, and the second end the process.
func untilInterrupted() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		<-signals
		cancel()
		// timeout signals its command and then its group, which must not count as a second Ctrl-C.
		for first := time.Now(); time.Since(first) < 200*time.Millisecond; {
			<-signals
		}
		os.Exit(exitInterrupted)
	}()
	return ctx
}

// exitIfStuck is for commands that have nothing to save or to clean up after a signal.
func exitIfStuck() {
	time.Sleep(stopsWithin)
	fmt.Fprintf(os.Stderr, "lockstep: the run has not stopped %s after the signal. If it spins, "+
		"SIGQUIT prints where\n", stopsWithin)
	os.Exit(exitInterrupted)
}

// main runs one command. A command whose answer could not be written has failed, whatever it found.
func (p *program) main(args []string) int {
	out := newOutput(p.out)
	p.out, p.err = out, newOutput(p.err)
	if err := p.validateOwnCheckers(); err != nil {
		return p.failed(err)
	}
	code := p.command(args)
	if out.err != nil {
		return p.failed(fmt.Errorf("the output is incomplete: %w", out.err))
	}
	return code
}

func (p *program) command(args []string) int {
	if len(args) == 0 {
		p.help(nil)
		return exitUsage
	}
	name := args[0]
	if name == "--help" || name == "-h" {
		name = "help"
	}
	if name == "--version" {
		name = "version"
	}
	if v := findVerb(name); v != nil {
		return v.run(p, args[1:])
	}
	fmt.Fprintf(p.err, "lockstep: unknown command %q; see lockstep help all\n", name)
	return exitUsage
}

// failed tells an error and returns its exit code: seeds with two digests are a verdict.
func (p *program) failed(err error) int {
	for line := range strings.SplitSeq(err.Error(), "\n") {
		fmt.Fprintf(p.err, "lockstep: %s\n", line)
	}
	if errors.Is(err, sim.ErrTwoDigests) || errors.Is(err, errBlind) {
		return sim.Broken.ExitCode()
	}
	return exitUsage
}

// printJSON prints a value for machines, indented.
func (p *program) printJSON(v any) {
	e := json.NewEncoder(p.out)
	e.SetIndent("", "  ")
	_ = e.Encode(v)
}
