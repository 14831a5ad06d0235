package cli

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/internal/apptest/procgroup"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim"
	"github.com/spf13/pflag"
)

const testUsage = `test --app COMMAND --input TOPIC --output TOPIC | -- COMMAND [ARGUMENT...]

Runs your application once for each seed, against a fresh cluster with that seed's faults. COMMAND
gets KAFKA_BOOTSTRAP_SERVERS, LOCKSTEP_CONTROL and LOCKSTEP_SEED. The first failure is shrunk and
saved as a regression file, which later calls replay before their seeds.

With --app, COMMAND is the application itself, and also gets LOCKSTEP_INSTANCE, LOCKSTEP_RUN_DIR and,
for HTTP, PORT. lockstep writes its input, kills, pauses, stops and adds instances, and checks the
output. An input record has an id such as id-000017, which its output must have in the key, the
value or a header. Before the seeds, a sweep tries each transient error and each other fault of a
request at every request that the application sends.

Without --app, COMMAND is your own test. A non-zero exit code or a timeout is a failure. Clusters
that it starts with lockstep serve, or with Lockstep's clients, get the run's faults.

With --tls or --sasl, COMMAND also gets KAFKA_SECURITY_PROTOCOL, KAFKA_SSL_CA_LOCATION,
KAFKA_SASL_MECHANISM, KAFKA_SASL_USERNAME, KAFKA_SASL_PASSWORD, KAFKA_SASL_JAAS_CONFIG and
LOCKSTEP_ADMIN_PASSWORD.

Exit codes: 0 passed, 1 failed, 2 usage, 3 the test fails without any fault, 130 interrupted.
`

// The defaults of --app. With them a transactional pipeline takes less than ten minutes on two
// cores.
const (
	defaultSweep = 5 * time.Minute
	mostAppRuns  = 24
)

// testFlags are the flags of lockstep test.
type testFlags struct {
	appfuzz.Options
	app     appFlags
	cluster serveFlags
	seeds   seedRange
	replay  []string
	known   []string
	asJSON  bool
}

func (o *testFlags) define(f *pflag.FlagSet) {
	o.seeds = seedRange{from: 1, count: 20}
	o.LongestFault, o.ShrinkFor = 15*time.Second, 10*time.Minute
	f.SetInterspersed(false) // the flags after COMMAND are its own
	o.app.define(f)
	f.Var(&o.seeds, "seeds", "seeds to run: a number, or a range; 0 only replays the regression files")
	f.Var((*duration)(&o.SweepFor), "sweep-for", "time in which the sweep begins points, the "+
		"likeliest first; 0 skips it. Default: 5m with --app, unless --seeds is 0; otherwise 0")
	f.IntVar(&o.Workers, "workers", max(runtime.NumCPU(), 4), "number of runs in parallel. Without "+
		"this flag, --app has up to 24 while the machine has room")
	f.StringArrayVar(&o.known, "known", nil, "accept the library's bug with this `name`, or the "+
		"failures with this text; may be repeated")
	f.Var((*duration)(&o.LongestFault), "longest-fault", "longest duration of a fault; choose "+
		"more than the application's session and request timeouts. Without this flag and "+
		"--timeout, an outage of all brokers lasts a minute")
	f.StringSliceVar(&o.Without, "without", nil, "`kinds` of fault that the seeds and the sweep "+
		"omit, separated by commas")
	f.BoolVar(&o.KeepGoing, "keep-going", false, "run all points and seeds, and report one "+
		"failure for each cause")
	f.Var((*duration)(&o.Timeout), "timeout", "time limit of one run. Default: five times a run "+
		"without faults, plus a minute, plus each fault's duration and a minute; with --app none")
	f.Var((*duration)(&o.ShrinkFor), "shrink-for", "time limit for shrinking a failure, and "+
		"again for making a rare one more frequent")
	f.IntVar(&o.Repeats, "repeats", 5, "number of runs that measure how often a failure reproduces")
	f.StringVar(&o.Dir, "dir", "lockstep-faults", "directory of this test's regression files")
	f.StringArrayVar(&o.replay, "replay", nil, "run only this regression file, and no seeds")
	f.IntVar(&o.cluster.brokers, "brokers", 3, "number of brokers, 1 to 9")
	f.StringArrayVar(&o.cluster.topics, "topic", nil, "create a topic, NAME or NAME:PARTITIONS")
	o.cluster.model.AddFlag(f)
	f.StringArrayVar(&o.cluster.set, "set", nil, "KEY=VALUE of every broker's server.properties")
	o.cluster.secured.define(f)
	f.BoolVar(&o.asJSON, "json", false, "print the result as JSON")
}

// complete validates the flags, and reads the regression files.
func (o *testFlags) complete(f *pflag.FlagSet) (err error) {
	switch {
	case f.NArg() == 0 && !o.app.isUsed():
		return errors.New("test needs a command, as in: lockstep test --app 'python app.py' " +
			"--input orders --output invoices, or: lockstep test -- pytest tests/test_app.py")
	case f.NArg() > 0 && o.app.isUsed():
		return fmt.Errorf("%q is not part of --app: put the whole command in quotes", f.Arg(0))
	case o.Workers < 1:
		return fmt.Errorf("--workers %d: must be at least 1", o.Workers)
	case o.Repeats < 1:
		return fmt.Errorf("--repeats %d: must be at least 1", o.Repeats)
	case o.LongestFault == 0:
		return errors.New("--longest-fault 0: must be more than 0")
	case o.Dir == "":
		return errors.New("--dir is empty: it must name a directory")
	case o.replay != nil && f.Changed("seeds"):
		return errors.New("--replay cannot be used with --seeds: it runs no seeds")
	case o.replay != nil && o.SweepFor > 0:
		return errors.New("--replay cannot be used with --sweep-for: it runs no sweep")
	case slices.Contains(o.known, ""):
		return errors.New("--known is empty: it must name a bug, or have the text of a failure")
	}
	if err := o.app.complete(&o.cluster); err != nil {
		return err
	}
	o.Name, o.FirstSeed = o.app.App+strings.Join(f.Args(), " "), o.seeds.from
	o.RunsApplication, o.app.Timeout = o.app.isUsed(), o.Timeout
	o.Without, o.ChecksAtEnd = append(o.Without, o.app.Unfit()...), o.app.Check != ""
	if !f.Changed("longest-fault") && o.Timeout == 0 { // a limit may leave no time for an outage
		o.OutageFor = appfuzz.DefaultOutage
	}
	if o.RunsApplication && !f.Changed("workers") {
		o.MostWorkers = mostAppRuns
	}
	if o.replay == nil {
		if o.Seeds = o.seeds.count; o.RunsApplication && o.Seeds > 0 && !f.Changed("sweep-for") {
			o.SweepFor = defaultSweep
		}
	}
	err = o.readFiles()
	for _, text := range o.known {
		o.Files = append(o.Files, appfuzz.Known(text))
	}
	return err
}

func (o *testFlags) readFiles() (err error) {
	if o.replay == nil {
		o.Files, err = appfuzz.ReadDir(o.Dir)
		if err == nil && o.Seeds == 0 && o.SweepFor == 0 && o.Files == nil {
			err = fmt.Errorf("--seeds 0: %s has no regression files, so there is nothing to run", o.Dir)
		}
		return err
	}
	for _, name := range o.replay {
		file, err := appfuzz.ReadFile(name)
		if err != nil {
			return err
		}
		if file.IsKnown = false; file.Steps == nil {
			return fmt.Errorf("--replay: %s has no fault", name)
		}
		o.Files = append(o.Files, file)
	}
	return nil
}

func (p *program) test(args []string) int {
	var o testFlags
	f := p.flags("test", testUsage)
	o.define(f)
	if code, ended := parse(f, args); ended {
		return code
	}
	if err := o.complete(f); err != nil {
		return p.failed(err)
	}
	o.cluster.set, o.cluster.model = append(appfuzz.Properties(), o.cluster.properties()...), ""
	o.cluster.speed = speed(serve.Wall)
	if _, err := o.cluster.plain(); err != nil {
		return p.failed(err)
	}
	security, err := o.cluster.secured.open()
	if err != nil {
		return p.failed(err)
	}
	defer security.close()
	o.cluster.security = security
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(100) // the commands need the memory
	}
	ctx, stop := procgroup.UntilHangUp(p.ctx)
	defer stop()
	o.Progress = func(e appfuzz.Event) { fmt.Fprintln(p.err, e.Text) }
	for _, note := range o.app.Samples.Notes {
		fmt.Fprintln(p.err, note)
	}
	test := (&testCommand{args: f.Args(), cluster: o.cluster}).run
	if o.RunsApplication {
		test = (&testApp{&o.app.Options, o.cluster}).run
	}
	result, err := appfuzz.Search(ctx, test, o.Options)
	if err == nil || result.Failure != nil {
		p.printTestResult(result, o.asJSON)
	}
	switch {
	case err != nil:
		return p.failed(err)
	case ctx.Err() != nil:
		return exitInterrupted
	case result.Verdict == appfuzz.Failed:
		return sim.Violated.ExitCode()
	case result.Verdict == appfuzz.FailsWithoutFaults:
		return sim.Inconclusive.ExitCode()
	}
	return exitOK
}

func (p *program) printTestResult(r *appfuzz.Result, asJSON bool) {
	if err := r.KeepFiles(""); err != nil {
		fmt.Fprintf(p.err, "lockstep: cannot save the files of the failed run: %v\n", err)
	}
	if asJSON {
		p.printJSON(r)
		return
	}
	fmt.Fprint(p.out, r)
}
