package kafkatest

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/serve"
)

// T is the testing.TB of one run of Fuzz. A failure that is reported to it fails that run only.
type T = testing.TB

// Seeds is the number of seeds that Fuzz runs. With 0 it only replays the regression files. The
// environment variable LOCKSTEP_SEEDS overrides it. Default: 20.
func Seeds(n int) Option { return func(o *options) { o.fuzz.seeds = n } }

// SweepFor is the real time in which Fuzz begins the points of its sweep, the likeliest first. Each
// point is one run of the test. With 0 there is no sweep. Default: a minute with InMemory, unless
// there are no seeds; otherwise 0.
func SweepFor(d time.Duration) Option { return func(o *options) { o.fuzz.sweepFor = &d } }

// Workers is the number of runs that Fuzz has in parallel. Use 1 if runs share state, such as a
// database or a global variable. Default: GOMAXPROCS, and at least 4 with sockets.
func Workers(n int) Option { return func(o *options) { o.fuzz.workers = n } }

// LongestFault is the longest duration of a fault that Fuzz draws. Choose more than the
// application's timeouts. Default: 15 seconds, or 150 seconds with InMemory. Without this option
// and Timeout, an outage of all brokers lasts at least a minute.
func LongestFault(d time.Duration) Option { return func(o *options) { o.fuzz.longestFault = d } }

// Timeout limits one run of Fuzz, by the test's clock. Default: five times a run without faults,
// plus a minute, plus each fault's duration and a minute.
func Timeout(d time.Duration) Option { return func(o *options) { o.fuzz.timeout = d } }

// RegressionDir is where Fuzz reads and writes regression files. Default: testdata/kafkatest/
// and the test's name.
func RegressionDir(dir string) Option { return func(o *options) { o.fuzz.dir = dir } }

// KeepGoing has Fuzz run all points and seeds, also after a failure. It reports one failure for
// each cause.
func KeepGoing() Option { return func(o *options) { o.fuzz.keepGoing = true } }

// Without names kinds of fault that Fuzz omits, such as "outage".
func Without(kinds ...string) Option {
	return func(o *options) { o.fuzz.without = append(o.fuzz.without, kinds...) }
}

// fuzzOptions are the options that only Fuzz uses.
type fuzzOptions struct {
	seeds, workers        int
	longestFault, timeout time.Duration
	sweepFor              *time.Duration // nil: the default
	dir                   string
	keepGoing             bool
	without               []string
	waitTimeout           time.Duration // of one run
}

// Fuzz runs test once for each seed, against a fresh cluster with that seed's faults. It shrinks
// the first failure, saves it as a regression file under testdata, and fails t. Later calls replay
// these files before their seeds. Seed sets the first seed.
//
// With InMemory or SweepFor a sweep precedes the seeds. It runs the test with each transient error
// and each other fault of a request, at every request that the application sends.
//
// Faults begin at the application's requests. Requests of client ids that start with "lockstep"
// trigger none, and after Heal("") no further fault begins. The test must report to its own T, and
// should return when that T's Context ends.
//
// With InMemory each run is in a bubble of testing/synctest, so faults and timeouts take no real
// time. franz-go then needs the build tag synctests.
func Fuzz(t *testing.T, test func(t T, c *Cluster), opts ...Option) {
	t.Helper()
	result, err := fuzz(t, test, opts)
	if result != nil && result.Failure != nil {
		dir := ""
		if kept := flag.Lookup("test.artifacts"); kept != nil && kept.Value.String() == "true" {
			dir = t.ArtifactDir()
		}
		err = errors.Join(err, result.KeepFiles(dir))
		t.Errorf("kafkatest: %s", result)
	}
	switch {
	case err != nil:
		t.Fatalf("kafkatest: %v", err)
	case result.Failure != nil:
		t.FailNow()
	case result.Verdict == appfuzz.Interrupted:
		t.Fatalf("kafkatest: go test's -timeout is too short for all seeds; %s", result)
	}
	t.Logf("kafkatest: %s", result)
}

func fuzz(t *testing.T, test func(T, *Cluster), opts []Option) (*appfuzz.Result, error) {
	o := options{seed: 1, speed: serve.Wall, fuzz: fuzzOptions{seeds: 20}}
	for _, option := range opts {
		option(&o)
	}
	search, err := o.search(t.Name())
	if err != nil {
		return nil, err
	}
	search.Progress = func(e appfuzz.Event) {
		if !e.IsDetail || !o.inMemory && testing.Verbose() {
			fmt.Fprintln(t.Output(), "kafkatest:", e.Text)
		}
	}
	ctx := t.Context()
	if deadline, ok := t.Deadline(); ok { // leave time to save and report a failure
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*9/10)
		defer cancel()
	}
	r := &runner{
		parent: t, test: test, inBubble: o.inMemory, isAlone: search.Workers == 1,
		options: slices.Concat([]Option{fairProperties}, opts),
	}
	result, err := appfuzz.Search(ctx, r.run, search)
	if skip, ok := errors.AsType[skipped](err); ok && result.Failure == nil {
		t.Skip(string(skip))
	}
	return result, err
}

func fairProperties(o *options) { o.set = append(o.set, appfuzz.Properties()...) }

// search validates the options of Fuzz, and fills in the defaults.
func (o *options) search(test string) (s appfuzz.Options, err error) {
	f := o.fuzz
	if text := os.Getenv("LOCKSTEP_SEEDS"); text != "" {
		if f.seeds, err = strconv.Atoi(text); err != nil {
			return s, fmt.Errorf("LOCKSTEP_SEEDS=%s is not a number", text)
		}
	}
	switch {
	case f.seeds < 0 || f.workers < 0 || f.longestFault < 0 || f.timeout < 0:
		return s, fmt.Errorf("seeds (%d), workers (%d), the longest fault (%s) and the timeout "+
			"(%s) must not be negative", f.seeds, f.workers, f.longestFault, f.timeout)
	case o.speed != serve.Wall:
		return s, errors.New("the option Speed cannot be used with Fuzz, because brokers and " +
			"clients would disagree about timeouts; InMemory makes time pass faster for both")
	}
	workers, longestFault, repeats := max(runtime.GOMAXPROCS(0), 4), 15*time.Second, 5
	if o.inMemory {
		workers, longestFault, repeats = runtime.GOMAXPROCS(0), 150*time.Second, 10
	}
	s = appfuzz.Options{
		Name: test, FirstSeed: o.seed, Seeds: uint64(f.seeds), Workers: cmp.Or(f.workers, workers),
		LongestFault: cmp.Or(f.longestFault, longestFault), Timeout: f.timeout,
		ShrinkFor: 5 * time.Minute, Repeats: repeats, Dir: cmp.Or(f.dir, regressionDir(test)),
		KeepGoing: f.keepGoing, Without: f.without,
	}
	if f.sweepFor != nil {
		s.SweepFor = max(*f.sweepFor, 0)
	} else if o.inMemory && f.seeds > 0 {
		s.SweepFor = time.Minute
	}
	if f.longestFault == 0 && f.timeout == 0 { // a limit may leave no time for an outage
		s.OutageFor = appfuzz.DefaultOutage
	}
	s.Files, err = appfuzz.ReadDir(s.Dir)
	return s, err
}

// regressionDir turns a test's name into a path that is valid on every system.
func regressionDir(test string) string {
	return filepath.Join("testdata", "kafkatest", strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("/-=", r) {
			return r
		}
		return '_'
	}, test))
}
