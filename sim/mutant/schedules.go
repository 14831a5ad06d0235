package mutant

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/otherseeds"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Replayed is the outcome of a mutant's stored schedule.
type Replayed struct {
	ID      string `json:"id"`
	Checker string `json:"checker,omitempty"` // that found the mutant
	Seed    uint64 `json:"seed,omitempty"`    // the value under which it did
	Runs    int    `json:"runs"`              // with the mutant, each under another seed value
	Problem string `json:"problem,omitempty"` // empty: it fails only with the mutant
}

// replayTries is how many other seed values Replay tries after a schedule's own.
const replayTries = 20

// Replay runs a mutant's stored schedule with the mutant, and without it in the program clean.
func (w *Workshop) Replay(ctx context.Context, m *Mutant, clean string) *Replayed {
	r := &Replayed{ID: m.ID}
	s, err := readSchedule(w.Schedule(m))
	if err != nil {
		r.Problem = err.Error()
		return r
	}
	program, err := w.simulator(ctx, m)
	program.noAssertions = m.testsChecker()
	if program.active == "" {
		defer os.Remove(program.path)
	}
	if err == nil {
		h := &hunt{Hunt: Hunt{Clean: clean}, mutant: m, program: program, dir: w.Dir}
		err = h.replay(ctx, s, r)
	}
	if err != nil {
		r.Problem = err.Error()
	}
	return r
}

func readSchedule(file string) (*sim.Schedule, error) {
	if file == "" {
		return nil, errors.New("it has no schedule")
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return sim.ParseSchedule(string(text))
}

// replay looks for a seed value under which the mutant makes the difference.
func (h *hunt) replay(ctx context.Context, s *sim.Schedule, r *Replayed) error {
	for _, c := range append([]*sim.Schedule{s}, otherseeds.Of(s, replayTries)...) {
		r.Runs++
		with, err := h.play(ctx, h.program, c)
		if err != nil {
			return err
		}
		if !h.shows(with) {
			continue
		}
		without, err := h.play(ctx, simulator{path: h.Clean}, c)
		if without != nil {
			return fmt.Errorf("with seed %d its schedule fails without the mutant, too: %s",
				c.Seed, without.Reason)
		}
		r.Checker, r.Seed = with.checker(), c.Seed
		return err
	}
	return fmt.Errorf("its schedule passes with the mutant, or crashes, under %d seed values", r.Runs)
}

// shows reports whether a run's failure, which may be nil, shows the mutant. Code that continues
// after a broken assertion may crash, and that says nothing about the checkers.
func (h *hunt) shows(f *failure) bool {
	return f != nil && (f.checker() != crash || h.mutant.Expects(crash))
}

// scratch writes a schedule to the hunt's temporary file.
func (h *hunt) scratch(s *sim.Schedule) (file string, err error) {
	file = filepath.Join(h.dir, h.mutant.ID+".schedule")
	return file, write(file, []byte(s.String()))
}

// play runs a schedule, and returns nil if the run does not fail.
func (h *hunt) play(ctx context.Context, program simulator, s *sim.Schedule) (*failure, error) {
	file, err := h.scratch(s)
	if err != nil {
		return nil, err
	}
	out, code, err := h.exec(ctx, program, time.Minute, "replay", file, "--quiet", "--json")
	switch {
	case errors.Is(err, errCrashed):
		return &failure{Seed: s.Seed, Reason: err.Error()}, nil
	case err != nil || code == sim.Passed.ExitCode() || code == sim.Inconclusive.ExitCode():
		return nil, err
	}
	var end struct {
		Reason     string
		Violations []struct{ Promise, Checker string }
	}
	if err := json.Unmarshal(out, &end); err != nil || code == 2 {
		return nil, fmt.Errorf("replay exited with code %d: %.200s", code, out)
	}
	f := &failure{Seed: s.Seed, Reason: end.Reason}
	if len(end.Violations) > 0 {
		f.Promise, f.Checker = end.Violations[0].Promise, end.Violations[0].Checker
	}
	return f, nil
}

// rated is a schedule that shows a mutant under its own seed value.
type rated struct {
	schedule *sim.Schedule
	failure  *failure
	others   int  // of otherseeds.Reported values, under which the same checker fires
	passes   bool // without the mutant; else that run is inconclusive

	faults, operations *int // as the shrinker counted them; nil if the schedule is not its result
}

// isRobust reports whether a schedule failed under all other seed values, or all but one.
func isRobust(others int) bool { return others >= otherseeds.Reported-1 }

// beats prefers a schedule that passes without the mutant. Some mutants have none: they hide a loss
// of committed metadata, and the run ends as inconclusive when the correct core reports that loss.
func (r *rated) beats(other *rated) bool {
	return other == nil || r.passes && !other.passes ||
		r.passes == other.passes && r.others > other.others
}

// rate returns nil if a schedule passes with the mutant, or if one of its failures does not need
// the mutant.
func (h *hunt) rate(ctx context.Context, s *sim.Schedule) (*rated, error) {
	r := &rated{schedule: s}
	for i, c := range append([]*sim.Schedule{s}, otherseeds.Of(s, otherseeds.Reported)...) {
		with, err := h.play(ctx, h.program, c)
		if err != nil || !h.shows(with) && i == 0 {
			return nil, err
		}
		if with == nil {
			continue
		}
		if without, err := h.play(ctx, simulator{path: h.Clean}, c); err != nil || without != nil {
			if without != nil {
				h.report.Unsound = append(h.report.Unsound, c.String())
			}
			return nil, err
		}
		if i == 0 {
			r.failure = with
		} else if with.checker() == r.failure.checker() {
			r.others++
		}
	}
	file, err := h.scratch(s)
	if err != nil {
		return nil, err
	}
	_, code, err := h.exec(ctx, simulator{path: h.Clean}, time.Minute, "replay", file, "--quiet")
	if err != nil {
		return nil, err
	}
	r.passes = code == sim.Passed.ExitCode()
	return r, nil
}

// store leaves the most robust schedule that it can get in a file. It tries the stored schedule,
// that one shrunk, the hunt's seed shrunk, and then further seeds, until one is robust.
func (h *hunt) store(ctx context.Context, file string) error {
	var stored, best *rated
	consider := func(text string) error {
		faults, operations := h.report.Faults, h.report.Operations
		h.report.Faults, h.report.Operations = nil, nil
		s, err := sim.ParseSchedule(text)
		if err != nil || text == "" {
			return nil // the shrinker has crashed with the mutant
		}
		r, err := h.rate(ctx, s)
		if r != nil && r.beats(best) {
			best, r.faults, r.operations = r, faults, operations
		}
		return err
	}
	if text, err := os.ReadFile(file); err == nil {
		if err := consider(string(text)); err != nil {
			return err
		}
		stored = best
	}
	for _, source := range h.sources(ctx, file) {
		if best != nil && best.passes && isRobust(best.others) {
			break
		}
		if err := consider(source()); err != nil {
			return err
		}
	}
	if (best == nil || !best.passes) && h.report.Found {
		text, err := h.drawn(ctx)
		if err = errors.Join(err, consider(text)); err != nil {
			return err
		}
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case best == nil && h.report.Found:
		h.report.OtherSeedsFailing = new(0)
		return errors.New("no schedule was stored: none fails only with the mutant")
	case best == nil:
		h.report.OtherSeedsFailing = nil
		return nil
	}
	h.report.Faults, h.report.Operations = best.faults, best.operations
	h.report.Stored, h.report.OtherSeedsFailing = true, &best.others
	h.shrunk = best.schedule.String()
	if best == stored {
		return nil
	}
	return write(file, best.text())
}

// sources lists the ways to a shrunk schedule. Each returns an empty text if it has none.
func (h *hunt) sources(ctx context.Context, file string) (all []func() string) {
	all = append(all, func() string { return h.shrinkStored(ctx, file) })
	if !h.report.Found {
		return all
	}
	return append(all, func() string { return h.shrinkSeed(ctx, h.report.Seed) }, func() string {
		next := *h // its search must not change the report
		next.report, next.used, next.onSeeds = &Report{}, 0, nil
		next.From, next.Budget = h.report.Seed+1, h.Budget/3
		if next.search(ctx, next.Budget) != nil || !next.report.Found {
			return ""
		}
		return h.shrinkSeed(ctx, next.report.Seed)
	})
}

// shrinkStored shrinks a stored schedule, if it shows the mutant under some seed value.
func (h *hunt) shrinkStored(ctx context.Context, file string) string {
	s, err := readSchedule(file)
	var r Replayed
	if err != nil || h.replay(ctx, s, &r) != nil {
		return ""
	}
	s.Seed = r.Seed
	if file, err = h.scratch(s); err != nil {
		return ""
	}
	return h.shrink(ctx, file)
}

// drawn returns the schedule of the seed that found the mutant.
func (h *hunt) drawn(ctx context.Context) (string, error) {
	seed := strconv.FormatUint(h.report.Seed, 10)
	args := h.with("replay", "--schedule", "--seed", seed)
	out, code, err := h.exec(ctx, h.program, time.Minute, args...)
	if err != nil || code != 0 {
		return "", fmt.Errorf("no schedule of seed %s: exit code %d, %v", seed, code, err)
	}
	return string(out), nil
}

func (r *rated) text() []byte {
	s := r.schedule.Clone()
	s.Build, s.Expected = "", schedule.Expected{Outcome: r.failure.Promise}
	return fmt.Appendf(nil, "# %s\n# %s fires under %d of %d other seed values\n%s",
		strings.ReplaceAll(r.failure.Reason, "\n", " "), r.failure.checker(), r.others,
		otherseeds.Reported, s)
}
