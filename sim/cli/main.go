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
	"github.com/lockstep/lockstep/sim/table"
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

// verb is a command.
type verb struct {
	name, args, doc string
	run             func(p *program, args []string) int
}

func verbs() []verb {
	return []verb{
		{"fuzz", "--seeds N", "run many seeds and print a summary", (*program).fuzz},
		{"changes", "[--base COMMIT]", "fuzz the working tree's diff, and list the lines that no seed ran", (*program).changes},
		{"replay", "--seed N | FILE", "run one schedule and print its trace", (*program).replay},
		{"serve", "[FILE]", "run a simulated cluster that any Kafka client can use", (*program).serve},
		{"ctl", "VERB", "inspect a served cluster, and inject faults into it", (*program).ctl},
		{"test", "-- COMMAND", "run your application's test with the faults of many seeds", (*program).test},
		{"campaign", "--topic T", "fuzz on many machines through a Kafka cluster", (*program).campaign},
		{"explore", "FILE --faults N", "run every combination of a few faults in a small scene", (*program).explore},
		{"shrink", "--seed N | FILE", "find a small schedule that fails in the same way", (*program).shrink},
		{"convert", "FILE", "convert between a schedule and a fail file of rapid", (*program).convert},
		{"explain", "--seed N | FILE", "explain the events that led to a violation", (*program).explain},
		{"verify", "FILE", "check that a bug report reproduces, also for git bisect run", (*program).verify},
		{"report", "--seed N | FILE", "write a run as one HTML file, for example in a failed CI job", (*program).report},
		{"diff", "A B", "find the first difference between two runs", (*program).diff},
		{"merge", "FILE...", "combine the results of several fuzz --out", (*program).merge},
		{"mutants", "[ID...]", "plant known bugs in the core and check that seeds find them", (*program).mutants},
		{"verdict", "server.properties", "report the data loss and downtime of a configuration", (*program).verdict},
		{"rebuild", "DATA-DIR...", "start copies of real data directories, and report lost records", (*program).rebuild},
		{"promises", "", "print the guarantees that every run is checked for", (*program).promises},
		{"faults", "", "list the faults that a schedule can have, and what each does", (*program).faults},
		{"experiment", "NAME", "measure a trade-off, such as CAP, acks or fail-over", (*program).experiment},
		{"class", "new | grade DIR", "give each student a task, and grade the submissions", (*program).class},
		{"lesson", "[LESSON...]", "list the lessons, and check their statements against their runs", (*program).lesson},
		{"lab", "[LAB [FILE]]", "write a rule of replication, and let the simulator attack it", (*program).lab},
		{"version", "", "print the version", (*program).version},
		{"help", "", "print this", (*program).help},
	}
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
		<-signals
		os.Exit(exitInterrupted)
	}()
	return ctx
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
	for _, v := range verbs() {
		if v.name == name {
			return v.run(p, args[1:])
		}
	}
	fmt.Fprintf(p.err, "lockstep: unknown command %q; see lockstep help\n", name)
	return exitUsage
}

func (p *program) help(args []string) int {
	f := p.flags("help", "help")
	asJSON := f.Bool("json", false, "print the commands as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	if *asJSON {
		p.helpAsJSON()
		return exitOK
	}
	fmt.Fprintln(p.out, "lockstep runs a deterministic simulation of a Kafka cluster from a seed.")
	fmt.Fprintln(p.out)
	for _, v := range verbs() {
		table.Paragraph(p.out, fmt.Sprintf("  lockstep %-26s ", v.name+" "+v.args), v.doc)
	}
	fmt.Fprintln(p.out)
	table.Paragraph(p.out, "", "lockstep COMMAND --help lists a command's flags. Exit codes: 0 passed, "+
		"1 violation, 2 usage, 3 inconclusive, 4 nondeterminism or a bug of the harness, 130 interrupted.")
	return exitOK
}

func (p *program) helpAsJSON() {
	type command struct {
		Name string `json:"name"`
		Args string `json:"args,omitempty"`
		Doc  string `json:"doc"`
	}
	var all []command
	for _, v := range verbs() {
		all = append(all, command{v.name, v.args, v.doc})
	}
	p.printJSON(all)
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
