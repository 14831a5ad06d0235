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
	entries := map[string][]*entry{}
	for _, e := range r.Steps {
		i := slices.IndexFunc(plan, func(s step) bool { return s.name == e.Name })
		s := step{title: e.Name, command: e.Command} // a step that the plan has lost
		if i >= 0 {
			s = plan[i]
		}
		if s.title = cmp.Or(s.title, s.name); s.question != q {
			continue
		}
		if entries[s.title] == nil {
			rows = append(rows, s)
		}
		entries[s.title] = append(entries[s.title], e)
	}
	text := "| Check | Result | Command |\n|---|---|---|\n"
	for _, s := range rows {
		text += fmt.Sprintf("| %s | %s | `%s` |\n",
			s.title, r.resultOf(entries[s.title]), cmp.Or(s.example, s.command))
	}
	return text
}

// resultOf is a row's results, with the state of their failures and the marks of their builds.
func (r *record) resultOf(entries []*entry) string {
	var results []*result
	var found []finding
	var marks []string
	for _, e := range entries {
		results = append(results, e.counted())
		if len(e.Failures) > 0 {
			found = append(found, e.findings(e.Name)...)
		}
		if m := r.markOf(e.counted().Build); m != "" && !slices.Contains(marks, m) {
			marks = append(marks, m)
		}
	}
	text := plain.Replace(cell(results))
	if len(found) > 0 && !slices.ContainsFunc(found, func(f finding) bool { return !f.isFixed }) {
		text += " ([fixed](#the-failures) after this run)"
	}
	if n := earlierFailures(entries); n > 0 {
		text += fmt.Sprintf(". An earlier build [failed](#the-failures) %d of these seeds", n)
	}
	return strings.Join(append([]string{text}, marks...), " ")
}

// earlierFailures counts the seeds of some steps that have failed before their last run.
func earlierFailures(entries []*entry) (n int) {
	for _, e := range entries {
		isOther := func(a attempt) bool { return a.Seeds == nil || a.Command != e.Command }
		n += len(findingsOf(e.Name, slices.DeleteFunc(slices.Clone(e.Before), isOther)))
	}
	return n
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

// earlierSeeds accounts for the seeds of earlier builds that the tables do not have.
func (r *record) earlierSeeds() string {
	seeds := 0
	for _, e := range r.Steps {
		isCounted := map[string]bool{e.Command: true}
		for _, a := range e.Before {
			if a.Seeds != nil && !isCounted[a.Command] {
				isCounted[a.Command] = true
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
