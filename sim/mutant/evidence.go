package mutant

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/lockstep/lockstep/internal/base/probe"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/changed"
	"github.com/lockstep/lockstep/sim/internal/schemata"
	"github.com/lockstep/lockstep/sim/words"
)

// Observer follows the work of a Workshop. Several goroutines may call it at once.
type Observer interface {
	Progress(text string)
}

func (w *Workshop) tell(format string, args ...any) {
	if w.Observer != nil {
		w.Observer.Progress(fmt.Sprintf(format, args...))
	}
}

// Reach says how often the seeds that missed a mutant ran its changed lines.
type Reach struct {
	Seeds    uint64         `json:"seeds"`
	Reaching uint64         `json:"reaching"` // seeds that ran a changed line
	Lines    []changed.Line `json:"lines"`    // numbered as in the patched files
}

// instrument is Apply with a probe at each changed line.
func (m *Mutant) instrument(root string) (map[string][]byte, *changed.Probes, error) {
	files, err := m.Apply(root)
	if err != nil {
		return nil, nil, err
	}
	probes := new(changed.Probes)
	for _, f := range m.files {
		if !strings.HasSuffix(f.NewName, ".go") {
			continue
		}
		files[f.NewName], err = probes.Instrument(f.NewName, files[f.NewName], changed.Edits(f))
		if err != nil {
			return nil, nil, fmt.Errorf("%s does not build: %w", m.ID, err)
		}
	}
	return files, probes, nil
}

// follow runs a hunt, reports its progress, and adds the evidence of its outcome to its report.
func (w *Workshop) follow(ctx context.Context, h *hunt, schedule string) error {
	_, probes, err := h.mutant.instrument(w.Root)
	if err != nil {
		return err
	}
	h.log = filepath.Join(w.Dir, h.mutant.ID+".probes")
	h.onSeeds = func() {
		probes.Add(probe.Take(h.log))
		w.tell("%s: %d seeds, %d ran a changed line, %.0f of %.0f CPU seconds", h.mutant.ID,
			probes.Seeds, probes.Reaching, h.used.Seconds(), h.Budget.Seconds())
	}
	w.tell("%s: running seeds", h.mutant.ID)
	if err = h.run(ctx, schedule); err == nil && h.stores() {
		w.tell("%s: storing a schedule", h.mutant.ID)
		err = h.store(ctx, w.scheduleFile(h.mutant))
	}
	switch {
	case err != nil:
		return err
	case !h.report.Found:
		h.report.Reach = &Reach{probes.Seeds, probes.Reaching, append([]changed.Line{}, probes.Lines...)}
	case w.Keep != "" && h.report.FoundBy != byUnitTest:
		return h.keep(ctx, w.Keep)
	}
	return nil
}

// keep writes the schedule that shows the mutant, and the program that has it, to a directory.
func (h *hunt) keep(ctx context.Context, dir string) error {
	text := h.shrunk
	if text == "" {
		var err error
		if text, err = h.drawn(ctx); err != nil {
			return err
		}
		if promise := h.report.Promise; promise != "" {
			text += "outcome " + promise + "\n" // for verify
		}
	}
	if s, err := sim.ParseSchedule(h.shrunk); err == nil && h.shrunk != "" {
		if f, _ := h.play(ctx, h.program, s); f != nil {
			h.report.ShrunkReason = f.Reason
		}
	}
	program, schedule, err := keepFiles(dir, h.mutant.ID, h.program.path, []byte(text))
	if err != nil {
		return err
	}
	h.report.Schedule, h.report.Repro = schedule, words.ForShell(program)+" replay "+words.ForShell(schedule)
	if h.program.noAssertions {
		h.report.Repro = schemata.AssertionsVariable + "=off " + h.report.Repro
	}
	if h.program.active != "" {
		h.report.Repro = schemata.Variable + "=" + words.ForShell(h.program.active) + " " + h.report.Repro
	}
	return nil
}

// keptNames returns NAME.bin or NAME.exe, and NAME.txt. An earlier pair is replaced. A file without
// its partner is the user's, so the names then get a number.
func keptNames(dir, name string) (program, schedule string) {
	extension := ".bin"
	if runtime.GOOS == "windows" {
		extension = ".exe"
	}
	exists := func(file string) bool {
		_, err := os.Lstat(file)
		return err == nil
	}
	base := filepath.Join(dir, name)
	for n := 2; exists(base+extension) != exists(base+".txt"); n++ {
		base = filepath.Join(dir, fmt.Sprintf("%s-%d", name, n))
	}
	return base + extension, base + ".txt"
}

// keepFiles writes a schedule and a program.
func keepFiles(dir, name, built string, text []byte) (program, schedule string, err error) {
	program, schedule = keptNames(dir, name)
	if err := write(schedule, text); err != nil {
		return "", "", err
	}
	if filepath.Dir(program) == "." {
		program = "." + string(filepath.Separator) + program // or a shell searches its PATH
	}
	_ = os.Remove(program) // it may be a link to the program of other mutants
	if os.Link(built, program) == nil {
		return program, schedule, nil
	}
	content, err := os.ReadFile(built)
	if err != nil {
		return "", "", err
	}
	return program, schedule, os.WriteFile(program, content, 0o755)
}
