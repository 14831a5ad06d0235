package main

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
)

// pageText is docs/evidence.md, with words in capitals in the place of the record.
//
//go:embed page.txt
var pageText string

// question is a heading of the page.
type question int

const (
	durability question = iota
	availability
	clients
	checks
)

// plain keeps a command's output from becoming Markdown.
var plain = strings.NewReplacer("|", `\|`, "<", "&lt;", "\n", " ", "*", `\*`, "_", `\_`, "[", `\[`)

func (r *record) page(plan []step) string {
	findings := r.findings()
	return strings.NewReplacer(
		"VERSION", r.Version, "SUMMARY", r.unfinished()+sumUp(findings),
		"BUILDS", r.builds()+r.earlierSeeds(),
		"DURABILITY\n", r.table(plan, durability), "AVAILABILITY\n", r.table(plan, availability),
		"CLIENTS\n", r.table(plan, clients), "CHECKS\n", r.table(plan, checks),
		"SCORES\n", r.scoreTable(), "FINDINGS\n", findingTable(findings),
	).Replace(pageText)
}

// unfinished warns of steps without a result.
func (r *record) unfinished() string {
	if n := r.count(pending); n > 0 {
		return fmt.Sprintf("**%d of the %d steps have not run yet.** ", n, len(r.Steps))
	}
	return ""
}

// table has a row for each title of a question's steps.
func (r *record) table(plan []step, q question) string {
	var rows []step
	results := map[string][]*result{}
	for _, e := range r.Steps {
		i := slices.IndexFunc(plan, func(s step) bool { return s.name == e.Name })
		s := step{title: e.Name, command: e.Command} // a step that the plan has lost
		if i >= 0 {
			s = plan[i]
		}
		if s.title = cmp.Or(s.title, s.name); s.question != q {
			continue
		}
		if results[s.title] == nil {
			rows = append(rows, s)
		}
		results[s.title] = append(results[s.title], e.counted())
	}
	text := "| Check | Result | Command |\n|---|---|---|\n"
	for _, s := range rows {
		text += fmt.Sprintf("| %s | %s | `%s` |\n",
			s.title, plain.Replace(cell(results[s.title])), cmp.Or(s.example, s.command))
	}
	return text
}

// cell describes the results of one row. Several are parts of the seeds.
func cell(results []*result) string {
	var sum seedCounts
	var others []string
	for _, r := range results {
		switch {
		case r.Seeds != nil:
			sum = seedCounts{
				sum.Passed + r.Seeds.Passed, sum.Failed + r.Seeds.Failed,
				sum.Inconclusive + r.Seeds.Inconclusive,
			}
		case r.Summary != "" && (r.Outcome.isSettled() || len(r.Failures) > 0) && r.Skips == nil:
			others = append(others, r.Summary)
		default:
			others = append(others, r.describe())
		}
	}
	if others = slices.Compact(others); sum == (seedCounts{}) {
		return strings.Join(others, "; ")
	}
	return strings.Join(append([]string{sum.String()}, others...), "; others ")
}

// builds says which steps ran on which build and machine.
func (r *record) builds() string {
	var builds, machines []string
	steps := map[string][]string{}
	for _, e := range r.Steps {
		counted := e.counted()
		if counted.Build == "" {
			continue
		}
		if steps[counted.Build] == nil {
			builds = append(builds, counted.Build)
		}
		steps[counted.Build] = append(steps[counted.Build], kindOf(e.Name))
		if !slices.Contains(machines, counted.Hardware) {
			machines = append(machines, counted.Hardware)
		}
	}
	if len(builds) == 0 {
		return "No check has run yet."
	}
	// The build with the most kinds of step needs no list.
	kinds := func(build string) []string { return slices.Compact(slices.Clone(steps[build])) }
	slices.SortStableFunc(builds, func(a, b string) int { return len(kinds(b)) - len(kinds(a)) })
	text := fmt.Sprintf("The results are of build %s, on %s.", builds[0], strings.Join(machines, ", or "))
	for _, build := range builds[1:] {
		text += fmt.Sprintf(" These steps are of build %s: %s.", build, strings.Join(kinds(build), ", "))
	}
	return text
}

// earlierSeeds accounts for the seeds that a later build has replaced in the tables.
func (r *record) earlierSeeds() string {
	seeds := 0
	for _, e := range r.Steps {
		for _, a := range e.Before {
			if a.Seeds != nil {
				seeds += a.Seeds.Passed + a.Seeds.Failed + a.Seeds.Inconclusive
			}
		}
	}
	if seeds == 0 {
		return ""
	}
	return fmt.Sprintf("\nThe count of failures includes %s other seeds, which ran before the last "+
		"fixes.", thousands(seeds))
}

// kindOf returns a step's name without the number of its part.
func kindOf(stepName string) string { return strings.TrimRight(stepName, "-0123456789") }
