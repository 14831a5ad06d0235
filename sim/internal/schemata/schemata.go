// Package schemata merges many mutants into one source tree, so that one build serves them all.
//
// The technique is known as mutant schemata. Each function that a mutant changes gets a renamed
// copy with the change, and the original starts with a guard that calls the copy if the mutant is
// active. The environment variable Variable selects the active mutant when the program starts.
// The merged files are for "go build -overlay": the package never writes to the source tree.
package schemata

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
)

// Variable is the environment variable with the id of the active mutant. Empty means none.
const Variable = "LOCKSTEP_MUTANT"

// AssertionsVariable is "on" or "off" for the core's assertions, in a build with suite mutants.
const AssertionsVariable = "LOCKSTEP_ASSERTIONS"

// switchFile is added to each changed package. Its name sorts first, so that Go initializes the
// switch before any other variable, whose initializer may call a guarded function.
const (
	switchFile   = "0mutant.go"
	switchSource = "package %s\n\nimport \"os\"\n\nvar activeMutant = os.Getenv(%q)\n"
)

// Tree is a source tree with the mutants that have been added.
type Tree struct {
	root     string
	packages map[string]map[string]*source // the original files, by directory and by path
	edits    map[string][]edit             // by path
	added    map[string]string             // "directory name" of a new declaration: its mutant's id
	mutants  int
}

// edit replaces the bytes from start to end of an original file.
type edit struct {
	start, end int
	text       string
}

// New returns the source tree in root, without mutants.
func New(root string) *Tree {
	return &Tree{root: root, packages: map[string]map[string]*source{},
		edits: map[string][]edit{}, added: map[string]string{}}
}

// Add merges a mutant, given as its patched files by their paths in the tree.
//
// If a switch cannot express the mutant, Add returns the reason and changes nothing. Add does not
// check types: a mutant that does not compile breaks the merged tree.
func (t *Tree) Add(id string, patched map[string][]byte) error {
	m := &merge{tree: t, id: id, suffix: fmt.Sprintf("_mutant%d", t.mutants),
		patched: map[string]*source{}, edits: map[string][]edit{}}
	paths := slices.Sorted(maps.Keys(patched))
	for _, name := range paths {
		var err error
		if m.patched[name], err = parse(name, patched[name]); err != nil {
			return err
		}
	}
	for _, name := range paths {
		if err := m.file(name); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	t.mutants++
	for _, name := range m.added {
		t.added[name] = id
	}
	for _, name := range paths {
		for _, e := range m.edits[name] {
			// Several mutants may add the same import, or name the same parameter.
			if !slices.Contains(t.edits[name], e) {
				t.edits[name] = append(t.edits[name], e)
			}
		}
	}
	return nil
}

// Files returns the files that differ from the source tree's, by their paths in the tree.
func (t *Tree) Files() map[string][]byte {
	files := map[string][]byte{}
	for name, edits := range t.edits { // order: each file is independent
		dir := path.Dir(name)
		original := t.packages[dir][name]
		files[name] = apply(original.text, edits)
		files[path.Join(dir, switchFile)] = fmt.Appendf(nil, switchSource,
			original.syntax.Name.Name, Variable)
	}
	return files
}

func apply(text []byte, edits []edit) (out []byte) {
	slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Compare(a.start, b.start) })
	at := 0
	for _, e := range edits {
		out = append(append(out, text[at:e.start]...), e.text...)
		at = e.end
	}
	return append(out, text[at:]...)
}
