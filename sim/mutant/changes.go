package mutant

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/lockstep/lockstep/internal/base/probe"
	"github.com/lockstep/lockstep/sim/internal/changed"
)

// ChangesOptions says how to fuzz the changes of the working tree.
type ChangesOptions struct {
	Base    string        // a commit
	Kinds   []string      // of seeds
	Limit   time.Duration // real time for the seeds
	From    uint64        // the first seed of each kind
	Workers int
}

// Changes is the result of FuzzChanges.
type Changes struct {
	Seeds    uint64         `json:"seeds"`
	Reaching uint64         `json:"reaching"` // seeds that ran a changed line
	Kinds    []changed.Kind `json:"kinds"`
	Lines    []changed.Line `json:"lines"`
	// Declarations are changed lines outside of functions. No probe can tell whether they matter.
	Declarations []changed.Line `json:"declarations"`
	// Outside are changed files that are no part of the simulator.
	Outside []string `json:"outside"`

	// The first seed that failed, if one did.
	Checker  string `json:"checker,omitempty"`
	Reason   string `json:"reason,omitempty"`
	Schedule string `json:"schedule,omitempty"`
	Repro    string `json:"repro,omitempty"`
}

// batchTime is how long one process runs seeds of one kind.
const batchTime = 500 * time.Millisecond

// changesSearch is FuzzChanges in progress.
type changesSearch struct {
	ChangesOptions
	workshop *Workshop
	program  simulator
	began    time.Time

	lock   sync.Mutex
	probes changed.Probes
	kinds  []changed.Kind
	next   uint64 // seeds from here on are unused
	failed *hunt
	err    error
}

// FuzzChanges builds the working tree with probes at its changed lines, and runs seeds until one
// fails. It prefers the kinds of seed that run those lines.
//
// A fifth of the time goes equally to all kinds. The rest favors the lines that run rarely.
func (w *Workshop) FuzzChanges(ctx context.Context, o ChangesOptions) (*Changes, error) {
	s := &changesSearch{ChangesOptions: o, workshop: w, next: o.From}
	result := &Changes{Outside: []string{}}
	if err := s.build(ctx, result); err != nil {
		return nil, err
	}
	for _, name := range o.Kinds {
		s.kinds = append(s.kinds, changed.Kind{Name: name})
	}
	s.began = time.Now()
	var workers sync.WaitGroup
	for i := range o.Workers {
		workers.Go(func() {
			for s.runBatch(ctx, filepath.Join(w.Dir, "probes-"+strconv.Itoa(i))) {
			}
		})
	}
	workers.Wait()
	result.Seeds, result.Reaching, result.Kinds = s.probes.Seeds, s.probes.Reaching, s.kinds
	result.Lines = append([]changed.Line{}, s.probes.Lines...)
	result.Declarations = append([]changed.Line{}, s.probes.Declarations...)
	if h := s.failed; h != nil {
		s.err = errors.Join(s.err, h.keep(context.WithoutCancel(ctx), w.Keep))
		r := h.report
		result.Checker, result.Reason, result.Schedule, result.Repro = r.Checker, r.Reason, r.Schedule, r.Repro
	}
	return result, s.err
}

func (s *changesSearch) build(ctx context.Context, result *Changes) error {
	w := s.workshop
	files, err := changed.WorkingTree(ctx, w.Root, s.Base)
	if err != nil {
		return err
	}
	compiled, err := w.simulatorFiles(ctx)
	if err != nil {
		return err
	}
	overlay := map[string][]byte{}
	for _, f := range files {
		if !slices.Contains(compiled, modulePath+"/"+f.Name) {
			result.Outside = append(result.Outside, f.Name)
		} else if overlay[f.Name], err = s.probes.Instrument(f.Name, f.Text, f.Edits); err != nil {
			return err
		}
	}
	if len(overlay) == 0 {
		return fmt.Errorf("no Go file of the simulator differs from %s; --base names another commit", s.Base)
	}
	w.tell("building the simulator with probes at %d changed lines", len(s.probes.Lines))
	s.program.path = filepath.Join(w.Dir, "changes")
	return w.compileFiles(ctx, "the working tree", overlay, "-o", s.program.path, "./cmd/lockstep")
}

// simulatorFiles lists the files of the lockstep command that can have probes, by import path.
func (w *Workshop) simulatorFiles(ctx context.Context) ([]string, error) {
	c := exec.CommandContext(ctx, w.tool, "list", "-e", "-deps", "-f",
		`{{range .GoFiles}}{{$.ImportPath}}/{{.}}{{"\n"}}{{end}}`, "./cmd/lockstep")
	c.Dir = w.Root
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	return slices.DeleteFunc(strings.Split(string(out), "\n"), func(name string) bool {
		return strings.HasPrefix(name, changed.ProbePackage+"/")
	}), nil
}

// runBatch runs some seeds of the kind whose turn it is. It reports whether to continue.
func (s *changesSearch) runBatch(ctx context.Context, log string) bool {
	s.lock.Lock()
	if s.failed != nil || s.err != nil || ctx.Err() != nil || time.Since(s.began) >= s.Limit {
		s.lock.Unlock()
		return false
	}
	kind := &s.kinds[changed.Next(s.kinds, batchTime)]
	from, count := s.next, uint64(4)
	if kind.CPUSeconds > 0 {
		count = max(uint64(batchTime.Seconds()/kind.CPUSeconds*float64(kind.Seeds)), 1)
	}
	s.next += count
	s.lock.Unlock()

	h := &hunt{mutant: &Mutant{ID: "changes"}, program: s.program, report: &Report{}, log: log,
		flags: []string{"--kind", kind.Name}}
	failure, err := h.fuzz(ctx, from, count)
	seeds := probe.Take(log)

	s.lock.Lock()
	defer s.lock.Unlock()
	before := s.probes.Reaching
	byLine := s.probes.Add(seeds)
	kind.Add(uint64(len(seeds)), s.probes.Reaching-before, byLine, h.used)
	if ctx.Err() == nil && s.err == nil {
		s.err = err
	}
	if failure != nil && s.failed == nil {
		h.take(failure)
		s.failed = h
	}
	s.workshop.tell("%d seeds, %d ran a changed line, %s left", s.probes.Seeds, s.probes.Reaching,
		max(s.Limit-time.Since(s.began), 0).Round(time.Second))
	return true
}
