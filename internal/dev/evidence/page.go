package main

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
)

// pageText is docs/evidence.md, with the words RESULTS and SCORES in the place of the record.
//
//go:embed page.txt
var pageText string

// plain keeps a command's output from becoming Markdown.
var plain = strings.NewReplacer("|", `\|`, "<", "&lt;", "\n", " ", "*", `\*`, "_", `\_`, "[", `\[`)

func (r *record) page() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n%s\n\n| Step | Result | Minutes | Machine |\n|---|---|---|---|\n",
		r.summary(), r.seeds())
	var machines []string
	for _, e := range r.Steps {
		minutes, number := "–", "–"
		if e.Seconds > 0 {
			minutes = fmt.Sprint((e.Seconds + 59) / 60)
		}
		if e.Hardware != "" {
			if !slices.Contains(machines, e.Hardware) {
				machines = append(machines, e.Hardware)
			}
			number = fmt.Sprint(slices.Index(machines, e.Hardware) + 1)
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", e.Name, plain.Replace(e.describe()), minutes, number)
	}
	for i, machine := range machines {
		fmt.Fprintf(&b, "\nMachine %d has %s.\n", i+1, machine)
	}
	for _, e := range r.Steps {
		for _, f := range e.counted().Failures {
			fmt.Fprintf(&b, "\n- %s, %s: %s\n", e.Name, f.Case, plain.Replace(f.Reason))
		}
	}
	if len(r.Earlier) > 0 {
		fmt.Fprintf(&b, "\nThe record has replaced these:\n\n- %s\n", strings.Join(r.Earlier, "\n- "))
	}
	return strings.NewReplacer("RESULTS\n", b.String(), "SCORES\n", r.scoreTable()).Replace(pageText)
}

// seeds sums up the default seeds.
func (r *record) seeds() string {
	var seeds, failures int
	for _, e := range r.Steps {
		if e := e.counted(); e.Seeds > 0 {
			seeds, failures = seeds+e.Seeds, failures+len(e.Failures)
		}
	}
	return fmt.Sprintf("%s of %s default seeds have run, and %d failed.",
		thousands(seeds), thousands(seedParts*seedsPerPart), failures)
}

// counted is the first result, or the replay of a step that had failed as a whole.
func (e *entry) counted() *result {
	if len(e.Failures) == 0 && e.Replay != nil {
		return e.Replay
	}
	return &e.result
}

func (r *result) describe() string {
	var parts []string
	if r.Summary != "" {
		parts = append(parts, r.Summary)
	}
	for _, s := range r.Skips {
		parts = append(parts, fmt.Sprintf("%s did not run (%s)", s.Part, s.Reason))
	}
	return strings.TrimSuffix(string(r.Outcome)+": "+strings.Join(parts, "; "), ": ")
}

func (e *entry) describe() string {
	if e.Replay == nil {
		return e.result.describe()
	}
	return fmt.Sprintf("%s. The replay on %s %s",
		e.result.describe(), e.Replay.Build, e.Replay.describe())
}
