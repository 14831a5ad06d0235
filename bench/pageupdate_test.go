package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// changedLines writes a report into copies of the pages, and returns the lines that are new.
func changedLines(t *testing.T, r *report) (changed []string) {
	root := t.TempDir()
	if err := os.MkdirAll(filepath.Join(root, "docs/records"), 0o755); err != nil {
		t.Fatal(err)
	}
	before := map[string][]string{}
	for _, file := range []string{readme, figuresPage, figuresRecord} {
		text, err := os.ReadFile(filepath.Join("..", file))
		if err == nil {
			err = os.WriteFile(filepath.Join(root, file), text, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
		before[file] = strings.Split(string(text), "\n")
	}
	if err := r.writePages(root); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{readme, figuresPage} {
		text, _ := os.ReadFile(filepath.Join(root, file))
		for line := range strings.SplitSeq(string(text), "\n") {
			if !slices.Contains(before[file], line) {
				changed = append(changed, line)
			}
		}
	}
	return changed
}

func TestRunReplacesOnlyTheRowsThatAllTheirServersRan(t *testing.T) {
	r := &report{Hardware: "here", Go: "go", Kafka: "9"}
	r.Commands = []string{"first", commandOf([]string{"--before", "/a b/c", "--rows", "a b"})}
	r.Results = []result{
		{Row: startupRow, Server: lockstepd, StartSeconds: 100, ResidentMB: 7, Build: "b", Command: 1},
		{Row: startupRow, Server: lockstepd, StartSeconds: 300, ResidentMB: 7, Build: "b", Command: 1},
		{Row: startupRow, Server: kafka, StartSeconds: 400, ResidentMB: 7},
		{Row: restartRow, Server: lockstepd, StartSeconds: 1, Build: "a"},
	}
	want := []string{
		"| Startup | 200 s (100–300) | 400 s |",
		"| Idle memory | 7.0 MB | 7.0 MB |",
		"| startup | until ready | 200 s (100–300) | 400 s | 0.50 × |",
		"| | resident memory | 7.0 MB | 7.0 MB | 1.00 × |",
		"- b: `make bench BENCH=\"--before FILE --rows 'a b'\"` on here; go; Apache Kafka 9. Its rows: startup.",
	}
	// The line of the row's former build changes too, if it has listed that row.
	got := slices.DeleteFunc(changedLines(t, r), func(line string) bool {
		_, rows, isBuild := strings.Cut(line, " Its rows: ")
		return isBuild && !strings.Contains(rows, startupRow)
	})
	if !regexp.MustCompile(`^\| Measured on .*\bb\b`).MatchString(got[0]) || !slices.Equal(got[1:], want) {
		t.Errorf("the new lines are\n%s", strings.Join(got, "\n"))
	}
}

func TestRunOfAllRowsIsTheOnlyOneThatThePageNames(t *testing.T) {
	r := &report{Commands: []string{"all"}, Hardware: "here", Go: "go"}
	for _, row := range allRows() {
		for _, server := range row.servers() {
			r.Results = append(r.Results, result{Row: row.Name, Server: server, Build: "new"})
		}
	}
	parts := r.updated(figures{Origins: []string{"old: `some` on there."}}).parts()
	if got := parts[figuresPage][runPart]; got != "- new: `all` on here; go.\n" {
		t.Error(got)
	}
}

func TestPageNeedsAllServersOfARowAndTheBuild(t *testing.T) {
	for want, o := range map[string]options{
		"needs kafka in --servers": {names: []string{lockstepd}, buildName: "b"},
		"needs --build":            {names: bothBrokers},
		"":                         {names: bothBrokers, buildName: "b"},
	} {
		o.kafkaLib, o.only = "jars", []string{"=" + startupRow}
		err := o.checkPage()
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
