package main

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "give the pages the program's rows, without measuring")

// The README's figures are thus those of docs/figures.md, with their ranges.
func TestPagesHaveTheRowsOfTheProgram(t *testing.T) {
	if *rewrite {
		if err := new(report).writePages(".."); err != nil {
			t.Fatal(err)
		}
	}
	read := func(file string) string {
		text, err := os.ReadFile(filepath.Join("..", file))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	for file, parts := range new(report).parts(read(figuresPage)) {
		if n := strings.Count(read(file), "<!-- make bench: "); n != len(parts) {
			t.Errorf("%s has %d generated parts, not %d", file, n, len(parts))
		}
		for name, want := range parts {
			if _, got, _, err := cutPart(read(file), name); err != nil || got != want {
				t.Errorf("%s, %s: %v\nit has\n%sand go test -run Pages -rewrite writes\n%s",
					file, name, err, got, want)
			}
		}
	}
}
