package mutant

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/probe"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Hunt is how long to look for a mutant, and what to do with what is found.
type Hunt struct {
	Budget time.Duration `json:"budget"`   // core time, of the program under test; in ns
	From   uint64        `json:"seedFrom"` // the first seed
	Seeds  uint64        `json:"seeds"`    // the most seeds
	Shrink bool          `json:"shrink"`
	Clean  string        `json:"-"` // the program without a mutant: what fails there as well proves nothing

	// DefaultSeeds ignores the headers With, Share and Run, unless default seeds miss the mutant.
	DefaultSeeds bool `json:"defaultSeeds,omitempty"`
	// Store writes a schedule for Workshop.Replay, unless the mutant has a robust one.
	Store bool `json:"store,omitempty"`
	// NoUnitTests leaves patch files and sampled mutants to the seeds, like those of the suite.
	NoUnitTests bool `json:"noUnitTests,omitempty"`
}

// String is the hunt as flags of lockstep mutants.
func (h Hunt) String() string {
	text := fmt.Sprintf("--budget %s --seed-from %d --seeds %d", h.Budget, h.From, h.Seeds)
	if h.Shrink {
		text += " --shrink"
	}
	if h.DefaultSeeds {
		text += " --default-seeds"
	}
	if h.Store {
		text += " --store"
	}
	if h.NoUnitTests {
		text += " --no-unit-tests"
	}
	return text
}

// Report says whether a mutant was found, and how.
type Report struct {
	ID           string   `json:"id"`
	Title        string   `json:"title"`
	Tier         string   `json:"tier"`
	Found        bool     `json:"found"`
	Checker      string   `json:"checker,omitempty"`
	CheckerTitle string   `json:"checkerTitle,omitempty"`
	Expected     bool     `json:"expected"` // the checker is one of those that are to notice
	Promise      string   `json:"promise,omitempty"`
	Reason       string   `json:"reason,omitempty"`
	Seed         uint64   `json:"seed,omitempty"`
	Seeds        uint64   `json:"seeds"` // run, up to the one that found it
	CoreSeconds  float64  `json:"coreSeconds"`
	Dirty        []uint64 `json:"dirty,omitempty"`    // seeds that fail without the mutant as well
	Directed     string   `json:"directed,omitempty"` // what the schedule written for it does: "fails", "passes", "inconclusive"
	Faults       *int     `json:"faults,omitempty"`   // of the shrunk schedule
	Operations   *int     `json:"operations,omitempty"`
	Shrinking    *float64 `json:"shrinkingCoreSeconds,omitempty"`
	Error        string   `json:"error,omitempty"`

	// FoundBy is the first to find the mutant: "seeds", "assertion" (in a seed) or "unit test".
	FoundBy string `json:"foundBy,omitempty"`
	Test    string `json:"test,omitempty"` // that unit test, as "core/raft.TestName"
	// TestSeconds is the CPU time of the unit tests, which is not a part of CoreSeconds.
	TestSeconds float64 `json:"testCoreSeconds,omitempty"`

	ByDefault bool   `json:"foundByDefaultSeeds"`
	Flags     string `json:"flags,omitempty"` // of lockstep fuzz, if the seeds were not default ones
	// MissedSeeds is the number of default seeds that missed the mutant before Flags were tried.
	MissedSeeds uint64 `json:"defaultSeedsMissed,omitempty"`
	OwnBuild    bool   `json:"ownBuild,omitempty"` // the mutant was not in a shared build

	Schedule string `json:"schedule,omitempty"` // the file in Workshop.Keep
	Repro    string `json:"repro,omitempty"`    // the command that replays it with the mutant
	Reach    *Reach `json:"reach,omitempty"`    // after a miss

	ShrunkReason string `json:"shrunkReason,omitempty"` // the violation of Schedule, if it is shrunk

	// OtherSeedsFailing is under how many of five other seed values the shrunk or stored schedule
	// fails with the same checker.
	OtherSeedsFailing *int `json:"otherSeedsFailing,omitempty"`
	Stored            bool `json:"stored,omitempty"` // its stored schedule shows the mutant
	// Unsound has the schedules that were dropped because they fail without the mutant, too.
	Unsound []string `json:"failWithoutMutant,omitempty"`
}

// The values of Report.FoundBy.
const bySeeds, byAssertion, byUnitTest = "seeds", "assertion", "unit test"

// hunt is a hunt under way.
type hunt struct {
	Hunt
	mutant  *Mutant
	program simulator
	report  *Report
	used    time.Duration
	limit   time.Duration // the search ends when used reaches it

	flags   []string // of each fuzz, in addition to the mutant's
	log     string   // the file for the probes' hits; empty: none
	onSeeds func()   // called after each batch of seeds; may be nil
	shrunk  string   // the schedule
	dir     string   // for temporary files

	unitTests func() error // nil if only seeds may find the mutant
}

// Run builds a mutant and looks for a seed that shows it.
func (w *Workshop) Run(ctx context.Context, m *Mutant, o Hunt) *Report {
	r := &Report{ID: m.ID, Title: m.Title, Tier: m.Tier}
	program, err := w.simulator(ctx, m)
	program.noAssertions = o.Store && m.testsChecker()
	r.OwnBuild = program.active == ""
	if err == nil {
		h := hunt{Hunt: o, mutant: m, program: program, report: r, dir: w.Dir}
		if m.outside && !o.NoUnitTests {
			h.unitTests = func() error { return w.runUnitTests(ctx, &h) }
		}
		err = w.follow(ctx, &h, w.Schedule(m))
	}
	if r.OwnBuild {
		_ = os.Remove(program.path)
	}
	if err != nil {
		r.Error = err.Error()
	}
	// An assertion names its file, and a record must not depend on where the source tree is.
	r.Reason = strings.ReplaceAll(r.Reason, filepath.ToSlash(w.Root)+"/", "")
	return r
}

func (h *hunt) run(ctx context.Context, schedule string) error {
	if schedule != "" {
		if err := h.direct(ctx, schedule); err != nil {
			return err
		}
	}
	err := h.searchAndTest(ctx)
	if h.report.FoundBy == byUnitTest {
		return err
	}
	if err == nil && !h.report.Found && h.DefaultSeeds && len(h.mutant.flags()) > 0 {
		h.report.MissedSeeds = h.report.Seeds
		h.DefaultSeeds, h.used, h.report.Seeds = false, 0, 0
		err = h.search(ctx, h.Budget)
	}
	h.report.Flags = strings.Join(h.with(), " ")
	h.report.ByDefault = h.report.Found && h.report.Flags == ""
	if err != nil {
		return err
	}
	if h.report.Found && (h.Shrink || h.Store) && !h.stores() {
		return h.shrinkFound(ctx)
	}
	return nil
}

// searchAndTest does the cheapest work first. The first seeds find most of the mutants that seeds
// find at all, so the unit tests run after a tenth of the budget. They run last if the caller wants
// a shrunk schedule.
func (h *hunt) searchAndTest(ctx context.Context) error {
	if h.unitTests == nil {
		return h.search(ctx, h.Budget)
	}
	first := h.Budget / 10
	if h.Shrink || h.Store {
		first = h.Budget
	}
	if err := h.search(ctx, first); err != nil || h.report.Found {
		return err
	}
	if err := h.unitTests(); err != nil || h.report.Found {
		return err
	}
	return h.search(ctx, h.Budget)
}

// shrinkFound shrinks the seed that found the mutant. The shrinker sees only the program with the
// mutant, so its result may show another bug. Such a schedule is dropped, and has the score 0.
func (h *hunt) shrinkFound(ctx context.Context) error {
	h.shrunk = h.shrinkSeed(ctx, h.report.Seed)
	if h.shrunk == "" {
		return nil
	}
	s, err := sim.ParseSchedule(h.shrunk)
	if err != nil {
		return err
	}
	without, err := h.play(ctx, simulator{path: h.Clean}, s)
	if r := h.report; without != nil {
		r.Unsound, h.shrunk = append(r.Unsound, h.shrunk), ""
		r.Faults, r.Operations, r.OtherSeedsFailing = nil, nil, new(0)
	}
	return err
}

// stores reports whether the hunt ends with store. Only mutants of the suite have stored schedules.
func (h *hunt) stores() bool { return h.Store && !h.mutant.outside }

// direct plays the schedule that was written for the mutant.
func (h *hunt) direct(ctx context.Context, schedule string) error {
	_, code, err := h.exec(ctx, h.program, time.Minute, "replay", schedule, "--quiet", "--json")
	h.report.Directed = "passes"
	if code == 3 {
		h.report.Directed = "inconclusive"
	}
	if code == 1 || code == 4 || errors.Is(err, errCrashed) {
		h.report.Directed, err = "fails", nil
	}
	return err
}

// search runs seeds, some at a time, until one fails that does not without the mutant, by a checker that is to notice. The
// first that fails otherwise counts if no such comes: a mutant also moves what happens, into another bug perhaps.
// The search waits for the expected checker for at most a tenth of the budget.
// It continues after the seeds of the report, until the hunt has used the CPU time limit.
func (h *hunt) search(ctx context.Context, limit time.Duration) error {
	next, end, n := h.From+h.report.Seeds, h.From+h.Seeds, uint64(16)
	h.limit = limit
	for next < end && h.used < h.limit {
		n = min(n, end-next)
		before := h.used
		failure, err := h.fuzz(ctx, next, n)
		if h.onSeeds != nil {
			h.onSeeds()
		}
		if !h.report.Found {
			h.report.CoreSeconds = h.used.Seconds()
		}
		if err != nil {
			return err
		}
		if failure == nil {
			next += n
			h.report.Seeds = next - h.From
			n = h.pace(n, h.used-before)
			continue
		}
		next = failure.Seed + 1
		h.report.Seeds = next - h.From
		if h.isDirty(ctx, failure.Seed) {
			h.report.Dirty = append(h.report.Dirty, failure.Seed)
			continue
		}
		if !h.report.Found {
			h.limit = min(h.Budget, h.used+h.Budget/10)
			n = min(n, 16)
		}
		if !h.report.Found || h.endsSearch(failure) {
			h.take(failure)
		}
		if h.report.Expected {
			break
		}
	}
	if h.report.Found {
		h.report.Seeds = h.report.Seed - h.From + 1
	}
	return nil
}

// endsSearch reports whether an assertion or one of the mutant's own checkers has fired.
func (h *hunt) endsSearch(f *failure) bool {
	return f.checker() == assertion || h.mutant.Expects(f.checker())
}

// pace is how many seeds to run next, after n took so long: some seconds' worth, within the budget.
func (h *hunt) pace(n uint64, took time.Duration) uint64 {
	each := max(took/time.Duration(n), time.Millisecond)
	return uint64(max(min(10*time.Second, h.limit-h.used)/each, 1))
}

// crash stands for a checker where the run itself broke: a panic that is no assertion of the core.
const crash = "crash"

// failure is a seed that failed, as fuzz --json has it.
type failure struct {
	Seed                     uint64
	Promise, Checker, Reason string
}

func (f *failure) checker() string {
	if f.Checker == "" {
		return crash
	}
	return f.Checker
}

// with adds to a command what all seeds have for this mutant.
func (h *hunt) with(args ...string) []string {
	if args = append(args, h.flags...); h.DefaultSeeds {
		return args
	}
	return append(args, h.mutant.flags()...)
}

func (h *hunt) fuzz(ctx context.Context, from, seeds uint64) (*failure, error) {
	out, code, err := h.exec(ctx, h.program, 10*h.Budget, h.with("fuzz", "--json", "--fail-fast", "--no-canary", "--workers", "1",
		"--seed-from", strconv.FormatUint(from, 10), "--seeds", strconv.FormatUint(seeds, 10))...)
	if errors.Is(err, errCrashed) {
		return h.findCrash(ctx, from, seeds, err)
	}
	if errors.Is(err, errHung) {
		return h.findHang(ctx, from, seeds)
	}
	if err != nil {
		return nil, err
	}
	var summary struct{ Failures []failure }
	if err := json.Unmarshal(out, &summary); err != nil || code == 2 {
		return nil, fmt.Errorf("fuzz exited with code %d: %.200s", code, out)
	}
	if len(summary.Failures) == 0 {
		return nil, nil
	}
	return &summary.Failures[0], nil
}

// findCrash bisects seeds of which one has ended the process, which then printed no summary.
func (h *hunt) findCrash(ctx context.Context, from, seeds uint64, cause error) (*failure, error) {
	if seeds == 1 {
		return &failure{Seed: from, Reason: cause.Error()}, nil
	}
	half := seeds / 2
	if f, err := h.fuzz(ctx, from, half); f != nil || err != nil {
		return f, err
	}
	return h.fuzz(ctx, from+half, seeds-half)
}

// findHang runs the seed alone at which a batch ran out of time. The batch may only have been slow.
func (h *hunt) findHang(ctx context.Context, from, seeds uint64) (*failure, error) {
	if seeds == 1 {
		return &failure{Seed: from, Reason: errHung.Error()}, nil
	}
	suspect, last := from, from+seeds-1
	for _, ended := range probe.Take(h.log) {
		suspect = min(max(suspect, ended.Seed+1), last)
	}
	if f, err := h.fuzz(ctx, suspect, 1); f != nil || err != nil || suspect == last {
		return f, err
	}
	return h.fuzz(ctx, suspect+1, last-suspect)
}

// isDirty reports whether a seed fails without the mutant too. It costs the mutant nothing.
func (h *hunt) isDirty(ctx context.Context, seed uint64) bool {
	used := h.used
	_, code, err := h.exec(ctx, simulator{path: h.Clean}, time.Minute, h.with("replay", "--quiet", "--json", "--seed", strconv.FormatUint(seed, 10))...)
	h.used = used
	return code == 1 || code == 4 || errors.Is(err, errCrashed) || errors.Is(err, errHung)
}

func (h *hunt) take(f *failure) {
	r := h.report
	r.Found, r.Seed, r.Promise, r.Checker, r.Reason = true, f.Seed, f.Promise, f.checker(), f.Reason
	r.CoreSeconds = h.used.Seconds()
	r.Expected = h.endsSearch(f)
	r.CheckerTitle = judge.Title(r.Checker)
	r.FoundBy = bySeeds
	if r.Checker == assertion {
		r.FoundBy = byAssertion
	}
}

func (h *hunt) shrinkSeed(ctx context.Context, seed uint64) string {
	return h.shrink(ctx, h.with("--seed", strconv.FormatUint(seed, 10))...)
}

// shrink returns a small schedule that still shows the mutant, or an empty text.
func (h *hunt) shrink(ctx context.Context, source ...string) string {
	args := append([]string{"shrink", "--json", "--budget", "30s"}, source...)
	out, _, err := h.exec(ctx, h.program, 10*time.Minute, args...)
	var shrunk struct {
		Faults, Operations, OtherSeedsFailing *int
		Seconds                               *float64
		Schedule                              string
	}
	if err != nil || json.Unmarshal(out, &shrunk) != nil {
		return ""
	}
	r := h.report
	if r.Shrinking != nil && shrunk.Seconds != nil {
		*shrunk.Seconds += *r.Shrinking
	}
	r.Faults, r.Operations, r.Shrinking = shrunk.Faults, shrunk.Operations, shrunk.Seconds
	r.OtherSeedsFailing = shrunk.OtherSeedsFailing
	return shrunk.Schedule
}

// exec runs a program on one core and adds the core time that it took to what is used.
func (h *hunt) exec(ctx context.Context, program simulator, limit time.Duration, args ...string) (out []byte, code int, err error) {
	ctx, cancel := context.WithTimeout(ctx, max(limit, 5*time.Minute)) // of a busy machine; a mutant may also hang
	defer cancel()
	c := exec.CommandContext(ctx, program.path, args...)
	c.Env = append(os.Environ(), "GOMAXPROCS=1", probe.Variable+"="+h.log)
	c.Env = slices.Concat(c.Env, program.environment(), testEnvironment)
	c.Dir = program.dir
	var stdout, stderr bytes.Buffer
	c.Stdout, c.Stderr = &stdout, &stderr
	if err = c.Start(); err != nil {
		return nil, 0, err
	}
	most := hangTime
	if args[0] == "shrink" {
		most = limit
	}
	limitProcess(c.Process.Pid, most)
	err = c.Wait()
	used := c.ProcessState.UserTime() + c.ProcessState.SystemTime()
	h.used, code = h.used+used, c.ProcessState.ExitCode()
	switch {
	case ctx.Err() != nil:
		err = fmt.Errorf("%s: %w", args[0], ctx.Err())
	case c.ProcessState.Exited():
		err = crashOf(code, stderr.String()) // otherwise the code says it all
	case used > most*3/4: // on a busy machine, the limit counts some seconds more than the report
		err = errHung
	}
	return stdout.Bytes(), code, err
}

// hangTime is the CPU time after which a run hangs. It is three times a batch's usual length.
var hangTime = 30 * time.Second

var (
	errCrashed = errors.New("the simulator crashed")
	errHung    = errors.New("the simulator hangs")
)

// crashOf returns errCrashed if the Go runtime ended the process, as after a stack overflow.
func crashOf(code int, stderr string) error {
	for line := range strings.Lines(stderr) {
		isFatal := strings.HasPrefix(line, "fatal error: ") || strings.HasPrefix(line, "panic: ")
		if isFatal && code == 2 {
			return fmt.Errorf("%w: %s", errCrashed, strings.TrimSpace(line))
		}
	}
	return nil
}
