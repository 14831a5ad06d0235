package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// changedLines writes a report into copies of the pages, and returns the lines that are new.
func changedLines(t *testing.T, r *report) (changed []string) {
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "docs"), 0o755); err != nil {
		t.Fatal(err)
	}
	before := map[string][]string{}
	for _, file := range []string{readme, figuresPage} {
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

func TestRunOfOneSectionKeepsTheFiguresOfTheOthers(t *testing.T) {
	r := &report{Commands: []string{"again"}, Hardware: "here", Go: "go", Kafka: "9"}
	r.Results = []result{
		{Row: mixedRow, Server: lockstepd, MedianMs: 111, P99Ms: 222, CPUSecondsPerGB: 333},
		{Row: mixedRow, Server: kafka, MedianMs: 111, P99Ms: 444, CPUSecondsPerGB: 333},
	}
	want := []string{
		"| End-to-end p99, three nodes, 1,000 producers, TLS | 222 ms | 444 ms |",
		"| mixed load, 3 nodes | median | 111 ms | 111 ms | 1.00 × |",
		"| | p99 | 222 ms | 444 ms | 0.50 × |",
		"| | CPU time | 333 s/GB | 333 s/GB | 1.00 × |",
		"Command: `again`.",
		"Machine: here; go; Apache Kafka 9.",
		"| mixed load, 3 nodes | p99 at most 0.2 × Apache Kafka | 0.50 × | **missed** |",
	}
	if got := changedLines(t, r); !slices.Equal(got, want) {
		t.Errorf("the new lines are\n%s", strings.Join(got, "\n"))
	}
}

func TestRunOfAllSectionsNamesItsCommandOnce(t *testing.T) {
	r := &report{Commands: []string{"all"}}
	for _, row := range allRows() {
		r.Results = append(r.Results, result{Row: row.Name, Server: lockstepd})
	}
	if n := strings.Count(strings.Join(changedLines(t, r), "\n"), "Command: `all`"); n != 1 {
		t.Errorf("the command is there %d times", n)
	}
}

func TestPageNeedsAllRowsOfATable(t *testing.T) {
	o := options{kafkaLib: "jars", only: []string{"=" + startupRow}}
	if err := o.checkPage(); err == nil || !strings.Contains(err.Error(), `--rows "=restart"`) {
		t.Errorf("half of a table: %v", err)
	}
	o.only = append(o.only, "="+restartRow)
	if err := o.checkPage(); err != nil {
		t.Errorf("a whole table: %v", err)
	}
}
