package cli

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/mutant"
)

// mutantOptions are the flags of mutants.
type mutantOptions struct {
	hunt     mutant.Hunt
	ids      []string
	tier     string
	sample   int
	seed     uint64 // of the sample
	jobs     int
	check    bool
	replay   bool
	build    string
	out      string
	json     bool
	keep     string
	progress *status
}

func (p *program) mutants(args []string) int {
	var o mutantOptions
	f := p.flags("mutants", "mutants [ID | FILE.patch | DIRECTORY]…")
	f.StringVar(&o.tier, "tier", "", "test all mutants of this tier: A, B, C or equivalent")
	f.IntVar(&o.sample, "sample", 0, "test this many mechanical mutants of the core in place of "+
		"the suite: negated conditions, dropped statements and boundaries that are off by one")
	f.Uint64Var(&o.seed, "sample-seed", 1, "seed that chooses the mutants of --sample")
	f.DurationVar(&o.hunt.Budget, "budget", time.Minute, "CPU time for the seeds of each mutant")
	f.Uint64Var(&o.hunt.Seeds, "seeds", 100_000, "maximum number of seeds to run for each mutant")
	f.Uint64Var(&o.hunt.From, "seed-from", 1, "first seed")
	f.IntVar(&o.jobs, "jobs", runtime.NumCPU(), "number of mutants to test in parallel")
	f.BoolVar(&o.hunt.Shrink, "shrink", false, "find a small schedule that shows each bug")
	f.BoolVar(&o.hunt.Store, "store", false, "shrink, and write the schedule to "+
		"sim/mutant/schedules, unless the one there fails under four of five other seed values")
	f.BoolVar(&o.replay, "replay", false, "only check that each stored schedule fails with its "+
		"mutant and passes without it")
	f.BoolVar(&o.hunt.DefaultSeeds, "default-seeds", false,
		"use a patch's With, Share and Run only after default seeds miss it")
	f.BoolVar(&o.hunt.NoUnitTests, "no-unit-tests", false,
		"for patch files and --sample: run only seeds, not the unit tests of the changed packages")
	f.BoolVar(&o.check, "check", false, "only check that every patch applies and compiles")
	f.StringVar(&o.build, "build", "", "only build the simulator with one mutant, and write it "+
		"to this file")
	f.StringVar(&o.out, "out", "", "write one line of JSON per mutant to this file, and skip the mutants that it already has")
	f.StringVar(&o.keep, "keep", "", "write the schedule and the program of each mutant that is "+
		"found to this `directory`. Default: bin/found in the source tree, for patch files and a single id")
	f.BoolVar(&o.json, "json", false, "print the result as JSON")
	if code, ended := parse(f, args); ended {
		return code
	}
	o.ids = f.Args()
	w, err := mutant.NewWorkshop(".")
	if err != nil {
		return p.failed(err)
	}
	defer w.Close()
	return p.runMutants(w, &o)
}

func (p *program) runMutants(w *mutant.Workshop, o *mutantOptions) int {
	bank, err := p.chooseMutants(w, o)
	if err != nil {
		return p.failed(err)
	}
	switch {
	case len(bank) == 0:
		return p.failed(fmt.Errorf("no mutant is selected; the tiers are %s, %s, %s and %s",
			mutant.TierA, mutant.TierB, mutant.TierC, mutant.Equivalent))
	case o.check:
		return p.printChecked(newChecked(bank, w.Check(p.ctx, bank)), o.json)
	case o.replay:
		return p.replayMutants(w, bank, o)
	case o.build != "":
		return p.buildMutant(w, bank, o)
	}
	if o.out == "" {
		return p.huntInto(nil, w, bank, o)
	}
	file, err := mutant.OpenReports(o.out, o.hunt)
	if err != nil {
		return p.failed(err)
	}
	code := p.huntInto(file, w, bank, o)
	if err := file.Close(); err != nil {
		return p.failed(err)
	}
	return code
}

// chooseMutants returns the mutants that the arguments name. With --sample, ids are of the sample.
func (p *program) chooseMutants(w *mutant.Workshop, o *mutantOptions) ([]*mutant.Mutant, error) {
	if o.sample == 0 {
		return w.Choose(o.ids, o.tier)
	}
	if o.tier != "" || o.replay || o.hunt.Store {
		return nil, errors.New("--sample cannot be combined with --tier, --replay or --store")
	}
	sample, err := w.Sample(p.ctx, o.seed, o.sample)
	if err != nil {
		return nil, err
	}
	return mutant.Select(sample, o.ids, "")
}

// huntInto hunts and keeps the reports in a file, if there is one.
func (p *program) huntInto(file *mutant.ReportsFile, w *mutant.Workshop, bank []*mutant.Mutant, o *mutantOptions) (code int) {
	var err error
	o.progress = newStatus(p.err)
	defer o.progress.close()
	if w.Observer, w.Keep = o.progress, o.keep; o.keep == "" && o.namesFew() {
		w.Keep = keptDir(w)
	}
	if o.hunt.Clean, err = w.BuildShared(p.ctx, bank); err != nil {
		o.progress.close()
		return p.exitCode(p.failed(err))
	}
	reports, err := p.huntAll(file, w, bank, o)
	o.progress.close()
	if err != nil {
		return p.failed(err)
	}
	p.printMutants(reports, o.json)
	for _, r := range reports {
		if !o.json {
			p.printEvidence(r)
		}
	}
	if len(mutant.Missed(reports)) > 0 {
		return p.exitCode(sim.Violated.ExitCode())
	}
	return p.exitCode(exitOK)
}

// checked is the answer of --check in JSON.
type checked struct {
	Mutants int      `json:"mutants"`
	Broken  []string `json:"broken"` // why a patch does not apply or compile
}

func newChecked(bank []*mutant.Mutant, broken []error) *checked {
	c := &checked{Mutants: len(bank), Broken: []string{}}
	for _, err := range broken {
		c.Broken = append(c.Broken, err.Error())
	}
	return c
}

// printChecked tells whether patches apply and compile, and returns the exit code.
func (p *program) printChecked(c *checked, asJSON bool) int {
	switch {
	case asJSON:
		p.printJSON(c)
	case len(c.Broken) == 0:
		fmt.Fprintf(p.out, "%s checked: all apply and compile\n", sim.Count(c.Mutants, "mutant"))
	}
	for _, why := range c.Broken {
		fmt.Fprintf(p.err, "lockstep: %s\n", why)
	}
	if len(c.Broken) > 0 {
		return sim.Violated.ExitCode()
	}
	return exitOK
}

// built is the answer of --build in JSON.
type built struct {
	File  string `json:"file"`
	ID    string `json:"id"`
	Title string `json:"title"`
}

// buildMutant leaves a simulator whose core has a bug.
func (p *program) buildMutant(w *mutant.Workshop, bank []*mutant.Mutant, o *mutantOptions) int {
	if len(bank) != 1 {
		fmt.Fprintln(p.err, "lockstep: --build takes one mutant; see lockstep mutants --help")
		return exitUsage
	}
	if !o.json {
		fmt.Fprintf(p.err, "building the simulator with %s\n", bank[0].ID)
	}
	if err := w.BuildInto(p.ctx, o.build, bank[0]); err != nil {
		return p.exitCode(p.failed(err))
	}
	p.printBuilt(&built{o.build, bank[0].ID, bank[0].Title}, o.json)
	return exitOK
}

func (p *program) printBuilt(b *built, asJSON bool) {
	if asJSON {
		p.printJSON(b)
		return
	}
	fmt.Fprintf(p.out, "%s has mutant %s: %s\n", b.File, b.ID, b.Title)
}

// huntAll hunts some mutants at a time; the reports are in the order of the bank. Of hunts that were interrupted there is none. What is in the
// file is not hunted again.
func (p *program) huntAll(file *mutant.ReportsFile, w *mutant.Workshop, bank []*mutant.Mutant, o *mutantOptions) (_ []*mutant.Report, err error) {
	reports := make([]*mutant.Report, len(bank))
	var next, done atomic.Int64
	var lock sync.Mutex
	keep := func(i int64, r *mutant.Report) {
		lock.Lock()
		defer lock.Unlock()
		reports[i], err = r, errors.Join(err, file.Append(r))
		o.progress.setPrefix(fmt.Sprintf("%d of %d mutants done; ", done.Add(1), len(bank)))
	}
	var workers sync.WaitGroup
	for range max(o.jobs, 1) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(bank)) && !p.interrupted(); i = next.Add(1) - 1 {
				if known := file.Find(bank[i].ID); known != nil {
					reports[i] = known
					done.Add(1)
					continue
				}
				r := w.Run(p.ctx, bank[i], o.hunt)
				if p.interrupted() && r.Error != "" {
					return
				}
				keep(i, r)
			}
		})
	}
	workers.Wait()
	return slices.DeleteFunc(reports, func(r *mutant.Report) bool { return r == nil }), err
}

func (p *program) printMutants(reports []*mutant.Report, asJSON bool) {
	s := mutant.Summarize(reports)
	if asJSON {
		p.printJSON(s)
		return
	}
	mutant.Print(p.out, reports)
	var named []string
	for _, r := range reports {
		if !slices.Contains(named, r.Checker) {
			named = append(named, r.Checker)
			printChecker(p.out, "", r.Checker)
		}
	}
	fmt.Fprintln(p.out, s)
	missed := s.Missed
	for _, r := range reports {
		if r.Error != "" {
			why := strings.TrimPrefix(r.Error, "mutant "+r.ID+": ")
			fmt.Fprintf(p.err, "%s was not tested: %s\n", r.ID, why)
			missed = slices.DeleteFunc(missed, func(id string) bool { return id == r.ID })
		}
		if len(r.Unsound) > 0 {
			fmt.Fprintf(p.err, "%s: a shrunk schedule fails without the mutant, too; "+
				"--json and --out have it\n", r.ID)
		}
		if len(r.Dirty) > 0 {
			fmt.Fprintf(p.err, "%s: these seeds fail without the mutant, too: %v\n", r.ID, r.Dirty)
		}
	}
	if len(missed) > 0 {
		fmt.Fprintf(p.out, "not found: %s\n", strings.Join(missed, " "))
	}
}
