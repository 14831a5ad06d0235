package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/internal/explore"
	"github.com/lockstep/lockstep/sim/table"
	"github.com/lockstep/lockstep/sim/words"
)

// explored is the outcome of explore, and its answer in JSON.
type explored struct {
	Verdict sim.Verdict `json:"verdict"`
	Reason  string      `json:"reason,omitempty"`
	Scene   string      `json:"scene"`
	Build   string      `json:"build"`
	Seed    uint64      `json:"seed"`
	Window  string      `json:"window"`
	Choices []string    `json:"choices"`
	Images  int         `json:"images"`
	Faults  int         `json:"faults"` // the bound that was requested

	Completed            int              `json:"completed"` // the bound that was completed
	CompletedCrashPoints bool             `json:"completedCrashPoints"`
	Points               explore.Points   `json:"points"`
	Levels               []*explore.Level `json:"levels"`
	LeftOut              []string         `json:"leftOut"`
	Seconds              float64          `json:"seconds"` // of CPU, in this process

	Schedule string `json:"schedule,omitempty"` // that did not pass
	File     string `json:"file,omitempty"`
	Repro    string `json:"repro,omitempty"`

	isStopped bool // early, by --for or by the user
}

func newExplored(s *explore.Search, name string, state *explore.State,
	failure *sim.Result) *explored {
	w, crashes := s.Scene.Window, state.CrashPoints()
	e := &explored{
		Scene: name, Build: sim.Build(), Seed: s.Scene.Seed, Faults: s.Faults, Images: s.Images,
		Window:  fmt.Sprintf("at=%s for=%s outage=%s", w.At, w.For, w.Outage),
		Choices: explore.Names(s.Kinds), Points: state.Points, Levels: state.Levels,

		Completed: state.Completed(), CompletedCrashPoints: crashes != nil && crashes.IsComplete(),
	}
	e.judge(failure)
	e.LeftOut = e.leftOut()
	if s.Damage {
		e.Choices, e.Images, e.Completed = explore.Damages, 0, 0
		if len(s.Only) > 0 {
			e.Choices = s.Only
		}
		e.LeftOut = []string{"other seeds, moments and positions; further faults"}
	}
	return e
}

func (e *explored) judge(failure *sim.Result) {
	if failure != nil {
		e.Verdict, e.Reason, e.Schedule = failure.Verdict(), failure.Reason(), explore.Text(failure)
		return
	}
	done := 0
	e.isStopped = len(e.Levels) == 0
	for _, l := range e.Levels {
		done += l.Done
		e.isStopped = e.isStopped || !l.IsComplete() && (l.AtCrashPoints || l.Faults <= e.Faults)
		e.Schedule = cmp.Or(e.Schedule, l.FirstInconclusive)
	}
	switch {
	case done > 0 && e.Levels[0].Failed > 0:
		first := e.Levels[0].Groups[0]
		e.Verdict, e.Reason, e.Schedule = sim.Violated, first.Reason, first.Schedule
		return
	case e.isStopped:
		e.Reason = "the search stopped before it had completed its bound"
	case e.Schedule != "":
		e.Reason = "some runs were inconclusive"
	case done == 0:
		e.Reason = "the window has no choices"
	default:
		return
	}
	e.Verdict = sim.Inconclusive
}

func (e *explored) leftOut() (all []string) {
	add := func(format string, a ...any) { all = append(all, fmt.Sprintf(format, a...)) }
	refused, most, unchecked := 0, 0, map[string]int{}
	for _, l := range e.Levels {
		if !l.IsComplete() {
			add("%s: %s of %s schedules", l, thousands(l.Schedules-l.Done), thousands(l.Schedules))
		}
		refused, most = refused+l.Refused, max(most, l.Faults)
		for name, runs := range l.Unchecked { // order: sums
			unchecked[name] += runs
		}
	}
	add("more than %s; other seeds, kinds and lengths of faults; faults outside the window, "+
		"between events, or of clients", words.Count(most, "fault"))
	if n := e.Points.IdleMessages; n > 0 {
		add("%d of the scene's messages: handshakes, and idle fetches and heartbeats", n)
	}
	if e.Points.Events == 0 && len(e.Levels) > 0 {
		add("faults of nodes, because the window has no protocol event")
	}
	if e.Images == 0 {
		add("crash points")
	} else {
		add("crash points in combination with other faults")
	}
	if n := e.Points.CutCrashes; n > 0 {
		add("the disk images after the first %d, at %d of %d crash points", e.Images, n,
			e.Points.Crashes)
	}
	if refused > 0 {
		add("%s with more power losses than the promises tolerate", words.Count(refused, "schedule"))
	}
	var gaps []string
	for _, name := range slices.Sorted(maps.Keys(unchecked)) {
		gaps = append(gaps, name+" "+thousands(unchecked[name]))
	}
	if len(gaps) > 0 {
		add("checks that were waived, in so many runs: %s", strings.Join(gaps, ", "))
	}
	return all
}

func thousands(n int) string { return words.Thousands(uint64(n)) }

// bound says in words what the search has completed.
func (e *explored) bound() string {
	var parts []string
	if e.Completed > 0 {
		parts = append(parts, "every combination of up to "+words.Count(e.Completed, "fault"))
	}
	if e.CompletedCrashPoints && e.Points.Crashes > 0 {
		parts = append(parts, "every crash point with up to "+words.Count(e.Images, "image"))
	}
	if len(parts) == 0 {
		return "nothing"
	}
	return fmt.Sprintf("%s, for seed %d and the choices %s", strings.Join(parts, " and "), e.Seed,
		strings.Join(e.Choices, ", "))
}

func (p *program) printExplored(e *explored, flags *exploreFlags) {
	if flags.asJSON {
		p.printJSON(e)
		return
	}
	table.Paragraph(p.out, "", fmt.Sprintf("%s, seed %d, window %s", e.Scene, e.Seed, e.Window))
	if len(e.Levels) > 0 && e.Levels[0].Damages > 0 {
		p.printDamages(e.Levels[0], e.Seconds)
	} else if len(e.Levels) > 0 {
		fmt.Fprintf(p.out, "%s, %s", words.Count(e.Points.Events, "protocol event"),
			words.Count(e.Points.Messages, "message"))
		if e.Images > 0 {
			fmt.Fprintf(p.out, ", %s", words.Count(e.Points.Crashes, "crash point"))
		}
		fmt.Fprintf(p.out, "; %.1f CPU seconds\n\n", e.Seconds)
		t := table.New(p.out)
		t.Header("", "schedules", "passed", "not tolerated", "inconclusive", "not run")
		for _, l := range e.Levels {
			_ = t.Append(l.String(), thousands(l.Schedules), thousands(l.Passed),
				thousands(l.Refused), thousands(l.Inconclusive), thousands(l.Schedules-l.Done))
		}
		_ = t.Render()
		fmt.Fprintln(p.out)
		table.Paragraph(p.out, "completed: ", e.bound())
		fmt.Fprintln(p.out, "left out:")
		for _, text := range e.LeftOut {
			table.Paragraph(p.out, "  - ", text)
		}
	}
	fmt.Fprintln(p.out, strings.TrimSuffix(e.Verdict.String()+": "+e.Reason, ": "))
	switch {
	case e.isStopped && flags.state != "":
		fmt.Fprintln(p.out, "the same command resumes the search")
	case e.isStopped:
		fmt.Fprintln(p.out, "with --state FILE a search can resume")
	}
	if e.File != "" {
		fmt.Fprintln(p.out, e.Repro)
	} else {
		fmt.Fprint(p.out, e.Schedule) // it could not be written
	}
}

func (p *program) listScenes(asJSON bool) int {
	if asJSON {
		p.printJSON(explore.Scenes())
		return exitOK
	}
	for _, s := range explore.Scenes() {
		table.Paragraph(p.out, fmt.Sprintf("%-21s", s.Name), s.Title)
	}
	return exitOK
}
