package mutant

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Choose returns the mutants that the arguments name, as Select does. An argument is an id of the
// suite, a patch file, or a directory of *.patch files.
//
// A patch that is named by its path needs no header. Its id defaults to its file's name. Without
// Checkers any violation or crash counts as finding it, and without a Tier it must be found.
func (w *Workshop) Choose(arguments []string, tier string) ([]*Mutant, error) {
	suite, err := w.Bank()
	if err != nil {
		return nil, err
	}
	var ids []string
	var chosen []*Mutant
	for _, argument := range arguments {
		isID := slices.ContainsFunc(suite, func(m *Mutant) bool { return m.ID == argument })
		if isID || !strings.ContainsAny(argument, `./\`) && !exists(argument) {
			ids = append(ids, argument)
			continue
		}
		outside, err := loadOutside(argument)
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, outside...)
	}
	chosen = slices.DeleteFunc(chosen, func(m *Mutant) bool { return tier != "" && m.Tier != tier })
	if len(ids) > 0 || len(arguments) == 0 {
		selected, err := Select(suite, ids, tier)
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, selected...)
	}
	slices.SortFunc(chosen, func(a, b *Mutant) int { return strings.Compare(a.ID, b.ID) })
	return chosen, checkUnique(chosen)
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// loadOutside reads a patch file, or the patches in a directory.
func loadOutside(name string) (mutants []*Mutant, err error) {
	paths := []string{name}
	if entries, err := os.ReadDir(name); err == nil {
		paths = nil
		for _, entry := range entries {
			if filepath.Ext(entry.Name()) == ".patch" {
				paths = append(paths, filepath.Join(name, entry.Name()))
			}
		}
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("directory %s has no *.patch file", name)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		m, err := parseOutside(path, text)
		if err != nil {
			return nil, fmt.Errorf("mutant %s: %w", path, err)
		}
		mutants = append(mutants, m)
	}
	return mutants, nil
}

func parseOutside(path string, text []byte) (*Mutant, error) {
	m := &Mutant{Path: path, outside: true}
	head, diff := split(text)
	m.parseHead(head)
	m.ID = cmp.Or(m.ID, strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)))
	// The id names the files of the mutant's separate build.
	if strings.ContainsAny(m.ID, `/\`) || strings.Trim(m.ID, ".") == "" || m.ID == sharedName {
		return nil, fmt.Errorf("the id %q cannot be used as a file name", m.ID)
	}
	if !slices.Contains([]string{"", TierA, TierB, TierC, Equivalent}, m.Tier) {
		return nil, fmt.Errorf("no tier %q", m.Tier)
	}
	return m, m.parseDiff(diff)
}
