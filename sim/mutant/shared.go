package mutant

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/lockstep/lockstep/sim/internal/schemata"
)

// sharedName is the file name of the shared build. No mutant has it as its id.
const sharedName = "shared build"

// simulator is a build of lockstep or of unit tests, and the mutant to switch on in it.
type simulator struct {
	path   string
	active string // empty: none, or the build has no switch
	dir    string // in which unit tests run

	noAssertions bool
}

// environment sets the switches of the build.
func (s simulator) environment() []string {
	assertions := "on"
	if s.noAssertions {
		assertions = "off"
	}
	return []string{schemata.Variable + "=" + s.active, schemata.AssertionsVariable + "=" + assertions}
}

// BuildShared builds one simulator that contains many mutants, each behind a switch. With no mutant
// switched on, that program behaves like the unchanged tree: use it as Hunt.Clean.
//
// Run then uses the program for these mutants. It still makes a separate build for a mutant that a
// switch cannot express, such as one that changes a constant or a signature.
func (w *Workshop) BuildShared(ctx context.Context, mutants []*Mutant) (program string, err error) {
	program = filepath.Join(w.Dir, sharedName)
	w.tell("building the simulator")
	if err = w.buildShared(ctx, program, w.withSuite(mutants)); err == nil || ctx.Err() != nil {
		return program, err
	}
	// One mutant that does not compile must not stop the others. If it was chosen, its separate
	// build reports it.
	checker, err := newTypeChecker(ctx, w)
	if err != nil {
		return "", err
	}
	sound := slices.DeleteFunc(slices.Clone(mutants), func(m *Mutant) bool {
		files, _ := w.merge([]*Mutant{m})
		return checker.checkFiles(files) != nil
	})
	if err = w.buildShared(ctx, program, sound); err == nil || ctx.Err() != nil {
		return program, err
	}
	return program, w.buildShared(ctx, program, nil)
}

// withSuite returns the whole suite for a selection of it, and other mutants as they are. All
// selections then have the same build, which Go's cache keeps from one command to the next.
func (w *Workshop) withSuite(chosen []*Mutant) []*Mutant {
	suite, err := w.Bank()
	if err != nil || len(chosen) == 0 {
		return chosen
	}
	for _, m := range chosen {
		i := slices.IndexFunc(suite, func(s *Mutant) bool { return s.ID == m.ID })
		if i < 0 || m.outside {
			return chosen
		}
		suite[i] = m // Run compares pointers
	}
	return suite
}

func (w *Workshop) buildShared(ctx context.Context, program string, mutants []*Mutant) error {
	files, merged := w.merge(mutants)
	if err := w.addAssertionSwitch(files, merged...); err != nil {
		return err
	}
	var ids []string
	for _, m := range merged {
		ids = append(ids, m.ID)
	}
	if stamp, text := schemata.Stamp(ids); len(ids) > 0 {
		files[stamp] = text
	}
	err := w.compileFiles(ctx, sharedName, files, "-o", program, "./cmd/lockstep")
	w.testPackages.Clear()
	if w.shared = nil; err == nil {
		w.shared = &merged
	}
	return err
}

// merge returns the files of a tree with those mutants that a switch can express.
func (w *Workshop) merge(mutants []*Mutant) (files map[string][]byte, merged []*Mutant) {
	tree := schemata.New(w.Root)
	for _, m := range mutants {
		if patched, _, err := m.instrument(w.Root); err == nil && tree.Add(m.ID, patched) == nil {
			merged = append(merged, m)
		}
	}
	return tree.Files(), merged
}

// simulator returns the shared build if it has the mutant, and otherwise makes a separate build.
func (w *Workshop) simulator(ctx context.Context, m *Mutant) (simulator, error) {
	if w.shared != nil && slices.Contains(*w.shared, m) {
		return simulator{path: filepath.Join(w.Dir, sharedName), active: m.ID}, nil
	}
	w.tell("building the simulator with %s", m.ID)
	program := filepath.Join(w.Dir, m.ID)
	files, _, err := m.instrument(w.Root)
	if err == nil {
		err = w.addAssertionSwitch(files, m)
	}
	if err == nil {
		err = w.compileFiles(ctx, m.ID, files, "-o", program, "./cmd/lockstep")
	}
	return simulator{path: program}, err
}
