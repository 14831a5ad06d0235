package core_test

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var thresholdCall = regexp.MustCompile(`\.Threshold\((?:"(\S+)", (\w+\.)?(\w+)\))?`)

// thresholdsOfCore returns the names under which the core reads thresholds, and their constants as
// directory.name.
func thresholdsOfCore(t *testing.T) (names, constants map[string]bool) {
	names, constants = map[string]bool{}, map[string]bool{}
	root := os.DirFS("..")
	err := fs.WalkDir(root, "core", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(root, file)
		for _, m := range thresholdCall.FindAllStringSubmatch(string(text), -1) {
			if m[1] == "" {
				t.Errorf("%s: Threshold needs a literal name and a constant", file)
			}
			dir := path.Dir(file) + "."
			if m[2] != "" {
				dir = "core/internal/" + m[2]
			}
			names[m[1]], constants[dir+m[3]] = true, true
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names, constants
}

func TestSeedsDrawExactlyTheThresholdsThatTheCoreReads(t *testing.T) {
	const table = "sim/internal/settings/thresholds.txt"
	text, err := os.ReadFile("../" + table)
	if err != nil {
		t.Fatal(err)
	}
	unlisted, _ := thresholdsOfCore(t)
	for _, name := range regexp.MustCompile(`(?m)^[^#\s]+`).FindAllString(string(text), -1) {
		if !unlisted[name] {
			t.Errorf("%s has %s twice, or the core does not read it", table, name)
		}
		delete(unlisted, name)
	}
	if len(unlisted) > 0 {
		t.Errorf("%s lacks %v", table, slices.Sorted(maps.Keys(unlisted)))
	}
}
