package appfuzz

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/textfile"
)

// File is a regression file.
type File struct {
	Name string
	Runs int // how often a replay runs the plan
	Plan
	// IsKnown: the file is not replayed, and a failure with its cause does not fail the search.
	IsKnown bool

	symptom    string   // of its failure; may be empty
	knownTexts []string // see cause.text
}

const (
	extension = ".faults"
	maxRuns   = 1000
)

// ReadDir reads the regression files of a directory. A missing directory has none.
func ReadDir(dir string) (files []File, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() || filepath.Ext(e.Name()) != extension {
			continue
		}
		f, err := ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	return files, nil
}

// Known returns the equivalent of a file with the line "known TEXT".
func Known(text string) File { return File{Name: text, IsKnown: true, knownTexts: []string{text}} }

// knownCauses returns none unless the file IsKnown.
func (f *File) knownCauses() (all []knownCause) {
	if !f.IsKnown {
		return nil
	}
	for _, text := range f.knownTexts {
		all = append(all, knownCause{cause{text: text}, f.Name})
	}
	if all == nil {
		return []knownCause{{cause{symptom: f.symptom, steps: f.Steps}, f.Name}}
	}
	return all
}

// ReadFile reads a regression file.
func ReadFile(name string) (File, error) {
	f := File{Name: name, Runs: 1, Plan: Plan{Seed: 1, IsAwaited: true}}
	text, err := textfile.Read(name)
	if err != nil {
		return f, err
	}
	for i, line := range strings.Split(text, "\n") {
		words, err := splitLine(line)
		if len(words) > 0 {
			err = f.parseLine(words[0], words[1:])
		}
		if err != nil {
			return f, fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
	}
	if len(f.Steps) == 0 && f.knownTexts == nil {
		return f, fmt.Errorf("%s has no fault", name)
	}
	return f, nil
}

func (f *File) parseLine(verb string, words []string) (err error) {
	switch value := strings.Join(words, " "); verb {
	case "at", "then", "retry":
		step, err := parseStep(words)
		if step.IsSequel, step.IsRetry = verb != "at", verb == "retry"; step.IsSequel && f.Steps == nil {
			return fmt.Errorf("%q needs a fault in an earlier line", verb)
		}
		f.Steps = append(f.Steps, step)
		return err
	case "symptom":
		f.symptom = value
	case "known":
		if f.IsKnown = true; value != "" {
			f.knownTexts = append(f.knownTexts, value)
		}
	case "seed":
		if f.Seed, err = strconv.ParseUint(value, 10, 64); err != nil {
			return fmt.Errorf("seed %q is not a number", value)
		}
	case "runs":
		if f.Runs, err = strconv.Atoi(value); err != nil || f.Runs < 1 || f.Runs > maxRuns {
			return fmt.Errorf("runs %q: must be between 1 and %d", value, maxRuns)
		}
	default:
		return fmt.Errorf("a line of a regression file starts with seed, runs, at, then, retry, "+
			"symptom or known, not %q", verb)
	}
	return nil
}

// save writes a regression file, and returns its name. The same failure gets the same name.
func save(dir, test string, p Plan, f *Failure) (name string, err error) {
	steps := ""
	for _, step := range p.Steps {
		steps += step.String() + "\n"
	}
	text := fmt.Sprintf("# %s\n# %s\nsymptom %s\nseed %d\nruns %d\n%s",
		safetext.Line(withoutLocalPaths(test+": "+f.Reason)), f.Reproduced,
		quoteWord(f.cause.symptom), p.Seed, f.ReplayRuns, steps)
	sum := sha256.Sum256([]byte(f.cause.symptom + steps))
	name = filepath.Join(dir, fmt.Sprintf("%s-%x%s", p.Steps[0].kind(), sum[:4], extension))
	if err = os.MkdirAll(dir, 0o755); err == nil {
		err = os.WriteFile(name, []byte(text), 0o644)
	}
	if err != nil {
		return "", fmt.Errorf("cannot save the regression file: %w", err)
	}
	return name, nil
}
