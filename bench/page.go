package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/recorded"
)

// section is a heading of docs/figures.md. The page has the markers of its table.
type section struct {
	name    string
	servers []string
}

var (
	bothBrokers = []string{lockstepd, kafka}

	oneNodeSection   = section{"one-node", []string{lockstepd, kafka, kfakeProgram, ceilingProgram}}
	readSection      = section{"reads", bothBrokers}
	sustainedSection = section{"sustained", bothBrokers}
	toolsSection     = section{"tools", bothBrokers}
	threeNodeSection = section{"three-nodes", bothBrokers}
	durableSection   = section{"durable", bothBrokers}
	everydaySection  = section{"everyday", bothBrokers}
	latencySection   = section{"latency", bothBrokers}
	mixedSection     = section{"mixed", bothBrokers}
	sizeSection      = section{"size", []string{lockstepd}}
	failoverSection  = section{"failover", bothBrokers}
	startSection     = section{"start", bothBrokers}
	tieredSection    = section{"tiered", bothBrokers}
	standbySection   = section{"standby", bothBrokers}
	simulatorSection = section{"simulator", []string{lockstepd}}
)

// The files that have generated parts, below the repository's root.
const figuresPage, readme = "docs/figures.md", "README.md"

// The generated parts that are no section.
const runPart, compilersPart, headlinePart = "run", "compilers", "headline"

// parts is the generated parts of each file, by the names in their markers.
func (f figures) parts() map[string]map[string]string {
	tables := map[*section]table{}
	for _, row := range allRows() {
		s := row.section
		if tables[s] == nil {
			tables[s] = new(report).figureTable(nil, s.servers)
		}
		for _, line := range f.Rows[row.Name] {
			if line[1] != compilers.name {
				tables[s] = append(tables[s], line[:len(line)-1])
			}
		}
	}
	tables[&simulatorSection][0][2] = "lockstep"
	parts := map[string]string{runPart: f.builds(), compilersPart: f.busyCompilers()}
	for s, t := range tables {
		parts[s.name] = t.markdown()
	}
	return map[string]map[string]string{
		figuresPage: parts,
		readme:      {headlinePart: f.headline().markdown()},
	}
}

// builds says how each build was measured. With several, it names the rows of all but the first.
func (f figures) builds() (text string) {
	var listed []string
	for _, origin := range f.Origins {
		build, _, _ := strings.Cut(origin, ": ")
		var rows []string
		for _, row := range allRows() {
			if len(listed) > 0 && !slices.Contains(listed, build) && buildIn(f.Rows[row.Name]) == build {
				rows = append(rows, row.Name)
			}
		}
		if listed = append(listed, build); rows != nil {
			origin += " Its rows: " + strings.Join(rows, "; ") + "."
		}
		text += "- " + origin + "\n"
	}
	return text
}

// busyCompilers lists the rows in which Kafka was not warm.
func (f figures) busyCompilers() string {
	t := table{{"Row", "Kafka's JIT compilers"}}
	for _, row := range allRows() {
		lines := f.Rows[row.Name]
		if i := slices.IndexFunc(lines, showsBusyCompilers); i >= 0 {
			t = append(t, []string{row.Name, lines[i][3]})
		}
	}
	if len(t) == 1 {
		return "That was so in no row.\n"
	}
	return t.markdown()
}

// headlines are the lines of the README's table.
var headlines = []struct {
	text, row string
	figure    figure
}{
	{"Sustained writes, 1 KiB records, `acks=all`", sustainedOne, throughput},
	{"Sustained writes, three nodes", sustainedThree, throughput},
	{"End-to-end p99, three nodes, 1,000 producers, TLS, 500 records/s", endToEndRow, p99},
	{"Fail-over after kill -9, three nodes, Java client with its defaults", crashRow, failover},
	{"The same after a silent failure", silenceRow, failover},
	{"The same with client timeouts of at most 5 s", silenceRow, tunedClient},
	{"Startup", startupRow, startTime},
	{"Idle memory", startupRow, resident},
	{"Restart after a kill, 5,000 partitions", restartRow, recovery},
}

// headline is the README's table.
func (f figures) headline() table {
	t := table{{"", lockstepd, title(kafka)}}
	var builds []string
	for _, h := range headlines {
		lines := f.Rows[h.row]
		line := lines[slices.IndexFunc(lines, func(l []string) bool { return l[1] == h.figure.name })]
		peer := cmp.Or(line[3], notMeasured)
		if slices.ContainsFunc(lines, showsBusyCompilers) {
			peer += ", still compiling"
		}
		t = append(t, []string{h.text, cmp.Or(line[2], notMeasured), peer})
		if !slices.Contains(builds, buildIn(lines)) {
			builds = append(builds, buildIn(lines))
		}
	}
	t[0][0] = "Measured on " + strings.Join(builds, ", ")
	return t
}

// showsBusyCompilers reports whether a line of the page shows that Kafka was not warm.
func showsBusyCompilers(line []string) bool {
	var cores float64
	_, err := fmt.Sscan(line[3], &cores)
	return line[1] == compilers.name && err == nil && cores >= nearlyIdle
}

// writePages updates the record below root, and the generated parts of the files.
func (r *report) writePages(root string) error {
	var f figures
	if err := recorded.Read(filepath.Join(root, figuresRecord), &f); err != nil {
		return err
	}
	f = r.updated(f)
	for file, parts := range f.parts() {
		file = filepath.Join(root, file)
		text, err := withParts(file, parts)
		if err == nil {
			err = os.WriteFile(file, []byte(text), 0o644)
		}
		if err != nil {
			return err
		}
	}
	return recorded.Write(filepath.Join(root, figuresRecord), f)
}

// withParts is the text of a file with new generated parts.
func withParts(file string, parts map[string]string) (string, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	text := string(data)
	if n := strings.Count(text, "<!-- make bench: "); n != len(parts) {
		return "", fmt.Errorf("%s has %d generated parts, not %d", file, n, len(parts))
	}
	for name, part := range parts {
		before, after, err := cutPart(text, name)
		if err != nil {
			return "", fmt.Errorf("%s: %w", file, err)
		}
		text = before + part + after
	}
	return text, nil
}

// cutPart splits a text at the markers of a generated part. The markers stay in before and after.
func cutPart(text, name string) (before, after string, err error) {
	begin, end := "<!-- make bench: "+name+" -->\n", "\n<!-- end -->"
	before, rest, hasBegin := strings.Cut(text, begin)
	_, after, hasEnd := strings.Cut(rest, end)
	if !hasBegin || !hasEnd {
		return "", "", fmt.Errorf("the markers %q and %q are missing", begin, end)
	}
	return before + begin, end + after, nil
}
