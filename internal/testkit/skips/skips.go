// Package skips lets a check say that this machine cannot run a part of it.
//
// The caller of a check, such as .ci/run or make evidence, names a file in $LOCKSTEP_SKIPS. The
// check appends a line for each skip: the part, a tab, and the reason. scripts/skip does the same
// for shell scripts. A case that does not apply, for example to a single node, is no skip.
package skips

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// Variable is the environment variable that names the file.
const Variable = "LOCKSTEP_SKIPS"

// Skip is a part of a check that did not run.
type Skip struct{ Part, Reason string }

// Record appends a skip to the caller's file, if there is one. It panics if it cannot, because the
// check would otherwise count as complete.
func Record(part, reason string) {
	name := os.Getenv(Variable)
	if name == "" {
		return
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err == nil {
		_, err = fmt.Fprintf(file, "%s\t%s\n", oneLine(part), oneLine(reason))
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		panic(fmt.Errorf("recording a skip in $%s: %w", Variable, err))
	}
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// Read returns each skip in a file once. A missing file has none.
func Read(name string) (all []Skip, err error) {
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for line := range strings.Lines(string(text)) {
		part, reason, _ := strings.Cut(line, "\t")
		if s := (Skip{oneLine(part), oneLine(reason)}); !slices.Contains(all, s) {
			all = append(all, s)
		}
	}
	return all, err
}
