package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/table"
)

// idleCheckers is the What of the gap that lists the checkers without a comparison.
const idleCheckers = "checkers that compared nothing"

// gapsOf returns everything that a run did not check.
func gapsOf(r *sim.Result) []judge.Gap {
	gaps := append([]judge.Gap{}, r.Unchecked...)
	if idle := idleFaults(r); idle != "" {
		gaps = append(gaps, judge.Gap{What: idle, Reason: "they never began, or changed nothing"})
	}
	if r.Stats.Compared == nil { // a run without checkers has a gap that says so
		return gaps
	}
	if idle := judge.Idle(r.Stats.Compared); len(idle) > 0 {
		gaps = append(gaps, judge.Gap{
			What: idleCheckers, Checkers: idle, Reason: "the run had nothing that they check, or did not reach their phase",
		})
	}
	return gaps
}

// idleFaults lists the faults of a passed run that had no effect.
func idleFaults(r *sim.Result) string {
	var kinds []string
	for k, drawn := range r.Stats.Drawn {
		if n := drawn - r.Stats.Effective[k]; n > 0 && r.Verdict() == sim.Passed {
			kinds = append(kinds, fmt.Sprintf("%d× %s", n, schedule.Kind(k)))
		}
	}
	return strings.Join(kinds, ", ")
}

// printScope prints what a verdict rests on: the checker that found a violation, or what a run
// without one did not check. The harms behind its waivers follow.
func printScope(w io.Writer, r *sim.Result) {
	switch r.Verdict() {
	case sim.Violated:
		printChecker(w, "", r.Violations[0].Checker)
	case sim.Passed, sim.Inconclusive:
		printGaps(w, gapsOf(r), r.Reason())
	}
	for _, line := range judge.HarmLines(r.Unchecked, r.Violations) {
		table.Paragraph(w, line.Label, line.Harm)
	}
}

// printChecker names a built-in checker in words. Other checkers name themselves in their messages.
func printChecker(w io.Writer, indent, name string) {
	if judge.Title(name) != "" {
		table.Paragraph(w, indent+"checker: ", judge.Describe(name))
	}
}

// printGaps prints a list with one item for each reason. It does not repeat the verdict's reason.
func printGaps(w io.Writer, gaps []judge.Gap, verdictReason string) {
	if len(gaps) > 0 {
		fmt.Fprintln(w, "not checked:")
	}
	for len(gaps) > 0 {
		g, text := gaps[0], ""
		gaps = gaps[1:]
		switch {
		case g.Waiver != "":
			text = waiverText(&g)
		case g.What == idleCheckers:
			text = sim.Count(len(g.Checkers), "checker") + " compared nothing; --json names them"
		default:
			parts := []string{g.What}
			if g.From > 0 {
				parts[0] += " from " + seconds(g.From)
			}
			gaps = slices.DeleteFunc(gaps, func(other judge.Gap) bool {
				if other.Reason == g.Reason {
					parts = append(parts, other.What)
				}
				return other.Reason == g.Reason
			})
			if text = strings.Join(parts, "; "); !strings.Contains(verdictReason, g.Reason) {
				text += ", because " + g.Reason
			}
		}
		table.Paragraph(w, "  - ", text)
	}
}

// waiverText is "acks-1 (I1), 3 times from 2.100s to 5.000s: ", and the waiver's scope.
func waiverText(g *judge.Gap) string {
	times := "once"
	if g.Times > 1 {
		times = sim.Count(g.Times, "time")
	}
	first, last := seconds(g.From), seconds(g.To)
	when := "at " + first
	if first != last {
		when = "from " + first + " to " + last
	}
	text := fmt.Sprintf("%s (%s), %s %s", g.Waiver, strings.Join(g.Checkers, " "), times, when)
	if g.What != "" {
		text += "; scope: " + g.What
	}
	return text
}

// seconds has no space, at which a line could break.
func seconds(t scheduler.Instant) string { return strings.ReplaceAll(judge.Seconds(t), " ", "") }
