package cli

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/lockstep/lockstep/internal/base/probe"
	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/lockstep/lockstep/sim"
	"github.com/spf13/pflag"
)

func (p *program) flags(name, usage string) *pflag.FlagSet {
	f := pflag.NewFlagSet(name, pflag.ContinueOnError)
	f.SetOutput(p.err)
	f.SortFlags = false
	f.Usage = func() { terminal.Help(p.out, introduction(name)+"usage: lockstep "+usage, f) }
	return f
}

// parse returns the exit code if the program is to end here.
func parse(f *pflag.FlagSet, args []string) (code int, ended bool) {
	switch err := terminal.ParseFlags(f, args); err {
	case nil:
		return 0, false
	case pflag.ErrHelp:
		return exitOK, true
	default:
		fmt.Fprintf(f.Output(), "lockstep: %v\n", err)
		return exitUsage, true
	}
}

// fuzzFlags are fuzz's flags that are not a sim.FuzzOptions' own.
type fuzzFlags struct {
	seeds  seedRange
	shard  string
	shards uint64
	out    string
	blind  bool // --no-canary
	report report
}

func (p *program) fuzz(args []string) int {
	var o sim.FuzzOptions
	flags := fuzzFlags{seeds: seedRange{from: 1, count: 1000}}
	f := p.flags("fuzz", "fuzz [--seeds N|A..B] [--for 10m] [--out FILE]")
	f.Var(&flags.seeds, "seeds", "seeds to run: a number, or a range")
	f.Uint64Var(&flags.seeds.from, "seed-from", 1, "first seed, if --seeds is a number")
	f.Var((*duration)(&o.Limit), "for", "start no new seed after this time")
	f.IntVar(&o.Workers, "workers", runtime.NumCPU(), "number of seeds to run in parallel")
	variantFlags(f, &o.Variant)
	p.checkersFlag(f, &o.Variant.Checkers)
	f.BoolVar(&o.Twice, "twice", false, "run each seed twice and compare the digests")
	f.BoolVar(&o.FailFast, "fail-fast", false, "stop at the first failure")
	f.StringVar(&flags.shard, "shard", "", "run one of n equal parts: i/n, with i from 0. Default: what Kubernetes, Slurm or Bazel set in the environment")
	f.Uint64Var(&flags.shards, "shards", 0, "number of parts, if the environment has only the index")
	f.StringVar(&flags.out, "out", "", "write one line of JSON per seed to this file, and skip the seeds that it already has")
	detailsFlag(f, &flags.report.details)
	f.BoolVar(&flags.report.buggify, "buggify", false, "print how often each buggify site (a "+
		"rare but legal code path) ran")
	f.BoolVar(&flags.report.coverage, "coverage", false, "print which features and faults occurred together, and which never did")
	f.BoolVar(&flags.blind, "no-canary", false, "skip the checkers' self-test")
	p.pageFlag(f, &flags.report.page)
	f.BoolVar(&flags.report.json, "json", false, "print the summary as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	err := flags.check(f, &o)
	if err == nil {
		o.Shard, err = flags.theShard()
	}
	if err == nil {
		o.Checkers, err = p.variantCheckers(&o.Variant)
	}
	if err != nil {
		return p.failed(err)
	}
	o.From, o.Seeds, o.Interrupted = flags.seeds.from, flags.seeds.count, p.interrupted
	if !flags.blind && !p.seesCanaries(flags.report.json) {
		return sim.Broken.ExitCode()
	}
	return p.fuzzInto(flags.out, o, flags.report)
}

// check finds flags that make no sense together.
func (f *fuzzFlags) check(set *pflag.FlagSet, o *sim.FuzzOptions) error {
	switch {
	case set.NArg() > 0:
		return errors.New("fuzz takes only flags; see lockstep fuzz --help")
	case o.Workers < 1:
		return errors.New("--workers must be above 0")
	case f.seeds.isRange && set.Changed("seed-from"):
		return errors.New("--seeds A..B already specifies the first seed; remove --seed-from")
	}
	return o.Variant.Check()
}

// theShard is what --shard says, else the environment.
func (f *fuzzFlags) theShard() (sim.Shard, error) {
	if f.shard != "" {
		return sim.ParseShard(f.shard)
	}
	return sim.ShardFromEnvironment(os.Getenv, f.shards)
}

// fuzzInto fuzzes and keeps the records in a file, if one is named.
func (p *program) fuzzInto(name string, o sim.FuzzOptions, how report) (code int) {
	if name == "" {
		return p.runFuzz(o, how)
	}
	file, err := sim.OpenResults(name, o.Variant)
	if err != nil {
		return p.failed(err)
	}
	o.Known, o.Record = file.Find, file.Append
	code = p.runFuzz(o, how)
	if err := file.Close(); err != nil {
		return p.failed(err)
	}
	return code
}

func (p *program) runFuzz(o sim.FuzzOptions, how report) int {
	progress := sim.NewProgress(p.err, o.Shard.Share(o.Seeds))
	progress.Within(o.Limit)
	o.Progress = func(f *sim.Fuzz, r *sim.Result) {
		if err := probe.EndSeed(r.Schedule.Seed); f.Err == nil {
			f.Err = err
		}
		if v := r.Verdict(); v == sim.Violated || v == sim.Broken {
			progress.Clear()
			if f.Verdicts[sim.Violated]+f.Verdicts[sim.Broken] <= uint64(how.listedFailures()) {
				p.tellFailure(r, how)
			}
		}
		progress.Show(f.Runs, fmt.Sprintf("seeds, %d failed", f.Verdicts[sim.Violated]+f.Verdicts[sim.Broken]))
	}
	repro := reproOf(&o)
	if !how.json {
		fmt.Fprintf(p.out, "%s\n", repro)
	}
	f := sim.RunFuzz(o)
	progress.Clear()
	more := o
	more.From += o.Seeds
	if f.Runs == o.Shard.Share(o.Seeds) {
		how.next = strings.TrimPrefix(reproOf(&more), "lockstep ")
	}
	p.printFuzz(f, repro, how)
	if f.Err != nil {
		return p.failed(f.Err)
	}
	return f.Verdict().ExitCode()
}

func reproOf(o *sim.FuzzOptions) string {
	s := fmt.Sprintf("lockstep fuzz --seeds %d..%d%s", o.From, o.From+o.Seeds-1, o.Variant.Flags())
	if o.Shard.Of > 0 {
		s += " --shard " + o.Shard.String()
	}
	return s
}
