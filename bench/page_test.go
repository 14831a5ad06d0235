package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// labels is the cells of a generated part that do not depend on results: the first ones of each line.
func labels(part string, cells int) string {
	var b strings.Builder
	for line := range strings.Lines(part) {
		if all := strings.Split(line, "|"); len(all) > cells+1 {
			b.WriteString(strings.Join(all[1:cells+1], "|") + "\n")
		}
	}
	return b.String()
}

func TestPagesHaveTheRowsAndGoalsOfTheProgram(t *testing.T) {
	for file, parts := range new(report).parts() {
		text, err := os.ReadFile(filepath.Join("..", file))
		if err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(string(text), "<!-- make bench: "); n != len(parts) {
			t.Errorf("%s has %d generated parts, not %d", file, n, len(parts))
		}
		cells := map[string]int{figuresPage: 2, readme: 1}[file]
		for name, want := range parts {
			_, got, _, err := cutPart(string(text), name)
			if err != nil || labels(got, cells) != labels(want, cells) {
				t.Errorf("%s, %s: %v\nit has\n%sthe program has\n%smake bench BENCH=--page writes it",
					file, name, err, labels(got, cells), labels(want, cells))
			}
		}
	}
}

func TestWritingPagesChangesOnlyTheirGeneratedParts(t *testing.T) {
	r := report{Commands: []string{commandOf([]string{"--rows", "a b"})}, Results: []result{
		{Row: throughputRow, Server: lockstepd, MBPerSecond: 4000},
		{Row: throughputRow, Server: lockstepd, MBPerSecond: 6000},
		{Row: throughputRow, Server: kafka, MBPerSecond: 2000},
	}}
	root := t.TempDir()
	generated := regexp.MustCompile(`(?s)<!-- make bench: .*?<!-- end -->`)
	for file, wants := range map[string][]string{
		readme: {"| 5000 MB/s | 2000 MB/s |"},
		figuresPage: {"| 5000 MB/s (4000–6000) | 2000 MB/s | 2.50 × |", "| 2.50 × | **missed** |",
			"`make bench BENCH=\"--rows 'a b'\"`"},
	} {
		before, err := os.ReadFile(filepath.Join("..", file))
		if err == nil {
			err = os.WriteFile(filepath.Join(root, "page"), before, 0o644)
		}
		if err == nil {
			err = writeParts(filepath.Join(root, "page"), r.parts()[file])
		}
		if err != nil {
			t.Fatal(err)
		}
		after, _ := os.ReadFile(filepath.Join(root, "page"))
		if string(generated.ReplaceAll(before, nil)) != string(generated.ReplaceAll(after, nil)) {
			t.Errorf("the text of %s has changed", file)
		}
		for _, want := range wants {
			if !strings.Contains(string(after), want) {
				t.Errorf("%s lacks %s", file, want)
			}
		}
	}
}
