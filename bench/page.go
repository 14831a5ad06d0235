package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// section is a heading of docs/figures.md. The page has the markers of its table.
type section struct {
	name    string
	servers []string
}

var (
	bothBrokers = []string{lockstepd, kafka}

	oneNodeSection   = section{"one-node", []string{lockstepd, kafka, kfakeProgram, ceilingProgram}}
	threeNodeSection = section{"three-nodes", bothBrokers}
	latencySection   = section{"latency", bothBrokers}
	mixedSection     = section{"mixed", bothBrokers}
	failoverSection  = section{"failover", bothBrokers}
	startSection     = section{"start", bothBrokers}
	tieredSection    = section{"tiered", bothBrokers}
	simulatorSection = section{"simulator", []string{lockstepd}}
)

// The files that have generated parts, below the repository's root.
const figuresPage, readme = "docs/figures.md", "README.md"

// The generated parts that are no section.
const runPart, goalsPart, headlinePart = "run", "goals", "headline"

// parts is the generated parts of each file, by the names in their markers.
func (r *report) parts() map[string]map[string]string {
	rows := allRows()
	goals, _ := r.goalTable(rows)
	parts := map[string]string{runPart: r.origin(), goalsPart: goals.markdown()}
	for _, first := range rows {
		s := first.section
		own := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.section != s })
		t := r.figureTable(own, s.servers)
		if s == &simulatorSection {
			t[0][2] = "lockstep"
		}
		parts[s.name] = t.markdown()
	}
	return map[string]map[string]string{
		figuresPage: parts,
		readme:      {headlinePart: r.headline().markdown()},
	}
}

// origin says how and where the figures were measured.
func (r *report) origin() string {
	return fmt.Sprintf("Command: `%s`.\nMachine: %s; %s; Apache Kafka %s.\n",
		strings.Join(r.Commands, "`, then `"), r.Hardware, r.Go, r.Kafka)
}

// headlines are the lines of the README's table.
var headlines = []struct {
	text, row string
	figure    figure
}{
	{"Throughput, 1 KiB records, `acks=all`", throughputRow, throughput},
	{"Produce latency at 80 MB/s, p99", latencyRow, p99},
	{"End-to-end p99, three nodes, 1,000 producers, TLS", mixedRow, p99},
	{"Fail-over after kill -9, three nodes", failoverRow, failover},
	{"Startup", startupRow, startTime},
	{"Idle memory", startupRow, resident},
	{"Restart after a kill, 5,000 partitions", restartRow, recovery},
}

// headline is the README's table.
func (r *report) headline() table {
	t := table{{"", lockstepd, "Apache Kafka " + r.Kafka}}
	for _, line := range headlines {
		cells := []string{line.text}
		for _, server := range bothBrokers {
			withoutSpread, _, _ := strings.Cut(r.cell(line.row, server, line.figure), " (")
			cells = append(cells, withoutSpread)
		}
		t = append(t, cells)
	}
	return t
}

// writePages replaces the generated parts of the files below root.
func (r *report) writePages(root string) (err error) {
	for file, parts := range r.parts() {
		file = filepath.Join(root, file)
		text, _ := os.ReadFile(file) // writeParts reports the error
		err = errors.Join(err, writeParts(file, r.updates(string(text), parts)))
	}
	return err
}

func writeParts(file string, parts map[string]string) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	text := string(data)
	for name, part := range parts {
		before, _, after, err := cutPart(text, name)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		text = before + part + after
	}
	return os.WriteFile(file, []byte(text), 0o644)
}

// cutPart splits a text at the markers of a generated part. The markers stay in before and after.
func cutPart(text, name string) (before, part, after string, err error) {
	begin, end := "<!-- make bench: "+name+" -->\n", "\n<!-- end -->"
	before, rest, hasBegin := strings.Cut(text, begin)
	part, after, hasEnd := strings.Cut(rest, end)
	if !hasBegin || !hasEnd {
		return "", "", "", fmt.Errorf("the markers %q and %q are missing", begin, end)
	}
	return before + begin, part, end + after, nil
}
