package lab

import (
	"fmt"
	"hash"
	"hash/fnv"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/sandbox"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Outcome is the grade of a rule.
type Outcome string

// The outcomes. An attack that is not done has none.
const (
	Passed   Outcome = "passed"
	Measured Outcome = "measured" // in the open lab
	Unsafe   Outcome = "unsafe"
	NotLive  Outcome = "not live"
	Mistake  Outcome = "error" // the code does not compile, fails, or returns a result out of range
)

// Report is what an attack has found so far.
type Report struct {
	Lab     string  `json:"lab"`
	Done    bool    `json:"done"`
	Runs    int     `json:"runs"`
	Of      int     `json:"of"`
	Outcome Outcome `json:"outcome"`
	Message string  `json:"message,omitempty"`
	Line    int     `json:"line"` // of the student's code; 0 if none is to blame

	// Service is the mean availability of the runs that have passed, and the sums of their lost
	// records and of their times without service.
	Service
	Scenes []SceneReport `json:"scenes,omitempty"` // in the open lab

	Digest string `json:"digest,omitempty"` // of all runs; the web UI has the same

	// The shortest failing run, if there is one.
	Schedule string          `json:"schedule,omitempty"`
	Scene    string          `json:"scene,omitempty"` // its faults in a sentence
	Faults   int             `json:"faults"`
	Call     *run.RuleCall   `json:"call,omitempty"`
	Record   *run.RuleRecord `json:"record,omitempty"`
}

// Service is what the producers of a run got, as package measure defines it.
type Service struct {
	Availability float64 `json:"availability"` // 0 to 1, the producers' mean
	Lost         int64   `json:"lost"`
	Unavailable  int64   `json:"unavailable"` // µs, the mean of the producers' longest waits
}

// Downtime is Unavailable as a duration.
func (s Service) Downtime() time.Duration { return time.Duration(s.Unavailable) * time.Microsecond }

// SceneReport is one run of the open lab.
type SceneReport struct {
	Title string `json:"title"`
	Service
	Schedule string `json:"schedule"`
}

// Attack runs a rule through a lab's scenes, up to the first one that fails. The scenes are the
// same for all students, so that a teacher can compare the results.
type Attack struct {
	// Seeds is how many scenes with random faults follow the lab's own. Set it before GoOn.
	Seeds int
	// Interrupted ends the run under way, and GoOn with it. It may be nil.
	Interrupted func() bool

	lab       *Lab
	code      string
	task      uint64
	world     *virtual.World
	digest    hash.Hash64
	available float64 // sum over the runs
	report    Report
}

// NewAttack prepares an attack on a student's code. task is as in Begin.
func (l *Lab) NewAttack(code string, task uint64) *Attack {
	a := &Attack{lab: l, code: code, task: task, world: virtual.New(0), digest: fnv.New64a()}
	a.report.Lab = l.ID
	if err := l.checkFunctions(lineEnds.Replace(code)); err != nil {
		a.report.Line = err.Line
		a.finish(Mistake, err.Error())
	}
	return a
}

// checkFunctions checks that the code compiles, and replaces the lab's rules and no others.
func (l *Lab) checkFunctions(code string) *sandbox.Error {
	p, err := sandbox.Compile(code)
	if err != nil {
		return err
	}
	missing := slices.Clone(l.Functions)
	for _, f := range p.Functions {
		missing = slices.DeleteFunc(missing, func(name string) bool { return name == f.Name })
		isRule := func(other *Lab) bool { return slices.Contains(other.Functions, f.Name) }
		if !isRule(l) && slices.ContainsFunc(All(), isRule) {
			return &sandbox.Error{Line: f.Line, Text: fmt.Sprintf(
				"%s is the rule of another lab: give this function another name", f.Name)}
		}
	}
	if len(missing) > 0 {
		return &sandbox.Error{Text: "the code must define the function " + missing[0]}
	}
	return nil
}

// GoOn runs scenes until the attack is done, or stop returns true after one of them. stop may be
// nil.
func (a *Attack) GoOn(stop func() bool) *Report {
	r := &a.report
	r.Of = len(a.lab.scenes) + a.Seeds
	for !r.Done && a.play(a.scene(r.Runs)) && (stop == nil || !stop()) {
	}
	report := *r
	return &report
}

func (a *Attack) scene(n int) scene {
	if n < len(a.lab.scenes) {
		return a.lab.scenes[n]
	}
	return a.lab.draw(uint64(n - len(a.lab.scenes) + 1))
}

func (a *Attack) run(s *schedule.Schedule, w run.Watcher) *run.Result {
	return run.Run(s, run.RunOptions{World: a.world, Watch: w, Interrupted: a.Interrupted})
}

// play runs one scene. It reports false if it was interrupted.
func (a *Attack) play(sc scene) bool {
	s := a.lab.withRule(sc.schedule, a.task, a.code)
	watch := measure.New(s)
	result := a.run(s, watch)
	if result.Interrupted {
		return false
	}
	r := &a.report
	r.Runs++
	fmt.Fprint(a.digest, result.Digest)
	if failureOf(result) != "" {
		a.fail(a.shorten(result))
		if r.Faults == len(s.Faults) && r.Faults > 0 && sc.title != "" {
			r.Scene = sc.title + "."
		}
		return true
	}
	if r.Runs <= len(a.lab.scenes) {
		a.add(sc.title, s, serviceOf(watch, result))
	}
	switch {
	case r.Runs < r.Of:
	case a.lab.IsOpen:
		a.finish(Measured, fmt.Sprintf("%d acknowledged records lost, %.1f s without service",
			r.Lost, r.Downtime().Seconds()))
	default:
		a.finish(Passed, fmt.Sprintf("safe and live in %d runs; %.0f %% of the writes during "+
			"faults were acknowledged within a second", r.Runs, 100*r.Availability))
	}
	return true
}

func serviceOf(watch *measure.Watch, result *run.Result) (s Service) {
	producers := len(result.Schedule.Options.Producers)
	for i := range producers {
		p := watch.Producer(i, result)
		s.Availability += p.Availability / float64(producers)
		s.Lost += p.Lost
		s.Unavailable += p.Unavailable.Microseconds() / int64(producers)
	}
	return s
}

func (a *Attack) add(title string, played *schedule.Schedule, s Service) {
	r := &a.report
	a.available += s.Availability
	r.Availability = a.available / float64(r.Runs)
	r.Lost += s.Lost
	r.Unavailable += s.Unavailable
	if a.lab.IsOpen {
		r.Scenes = append(r.Scenes, SceneReport{title, s, played.Short()})
	}
}

func (a *Attack) finish(outcome Outcome, message string) {
	r := &a.report
	r.Done, r.Outcome, r.Message = true, outcome, message
	r.Digest = fmt.Sprintf("%016x", a.digest.Sum64())
}

// failureOf returns how a run has failed, or "".
func failureOf(r *run.Result) Outcome {
	switch {
	case r.Verdict() == run.Broken || r.Rule.Error != nil:
		return Mistake
	case r.Verdict() != run.Violated:
		return ""
	case r.Violations[0].Promise == "P9":
		return NotLive
	}
	return Unsafe
}

// shorten removes each fault without which the run fails in the same way.
func (a *Attack) shorten(failed *run.Result) *run.Result {
	for i := len(failed.Schedule.Faults) - 1; i >= 0; i-- {
		s := failed.Schedule.Clone()
		s.Faults = slices.Delete(s.Faults, i, i+1)
		if result := a.run(s, nil); failureOf(result) == failureOf(failed) {
			failed = result
		}
	}
	return failed
}

func (a *Attack) fail(result *run.Result) {
	r := &a.report
	r.Schedule, r.Faults = result.Schedule.Short(), len(result.Schedule.Faults)
	r.Scene = describe(result.Schedule.Faults)
	if result.Verdict() == run.Broken {
		a.finish(Mistake, "the simulator failed, please show this to your teacher: "+result.Bug)
		return
	}
	r.Call, r.Record = result.Rule.Call, result.Rule.Lost
	if err := result.Rule.Error; err != nil {
		r.Line = err.Line
	} else if r.Call != nil {
		r.Line = r.Call.Line
	}
	_, text, _ := strings.Cut(result.Violations[0].Text, " broken: ")
	a.finish(failureOf(result), afterHeal.ReplaceAllString(text, "$1 s after the last write, "))
}

var afterHeal = regexp.MustCompile(`^after the heal, (\d+)s passed and `)
