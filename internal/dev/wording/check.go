package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// keepMark on a line exempts the line.
const keepMark = "wording:"

// skippedDirs hold no text of ours that users read. This command's own holds the words to avoid.
// The strings of the differential test are step names, which its known.txt refers to.
var skippedDirs = []string{
	".git", "node_modules", "testdata", "out", "dist", "target", "wording", "differential",
}

// finding is a word to replace.
type finding struct {
	file      string
	line      int
	word, use string
}

func (f finding) String() string {
	return fmt.Sprintf("%s:%d: %q: use %s", f.file, f.line, f.word, f.use)
}

// checkPaths checks files, and directories with all that they contain.
func checkPaths(paths []string, terms []term) ([]finding, error) {
	var all []finding
	visit := func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains(skippedDirs, d.Name()):
			return fs.SkipDir
		case d.IsDir() || extractorFor(path) == nil:
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		found, err := checkFile(path, string(source), terms)
		all = append(all, found...)
		return err
	}
	for _, path := range paths {
		if err := filepath.WalkDir(path, visit); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func checkFile(path, source string, terms []term) ([]finding, error) {
	passages, err := extractorFor(path)(source)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	var found []finding
	lines := strings.Split(source, "\n")
	for _, p := range passages {
		// A phrase may continue on the next line.
		text := blankOut(properUses, strings.ReplaceAll(blankOut(codeSpan, p.text), "\n", " "))
		for _, t := range terms {
			for _, at := range t.pattern.FindAllStringIndex(text, -1) {
				line := p.line + strings.Count(p.text[:at[0]], "\n")
				if !strings.Contains(lines[line-1], keepMark) {
					found = append(found, finding{path, line, text[at[0]:at[1]], t.use})
				}
			}
		}
	}
	slices.SortStableFunc(found, func(a, b finding) int { return a.line - b.line })
	return found, nil
}
