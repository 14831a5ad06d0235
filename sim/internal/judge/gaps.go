package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/harm"
)

// Gap is something that a run did not check: a phase that it did not finish, or the comparisons
// for which its checkers used a waiver.
type Gap struct {
	What         string   `json:"what"`
	Phase        string   `json:"phase,omitempty"`
	Waiver       string   `json:"waiver,omitempty"`
	Checkers     []string `json:"checkers"`
	Reason       string   `json:"reason"`
	Inconclusive bool     `json:"inconclusive"` // the run cannot pass with this gap

	// Times is how often the checkers used the waiver, first at From and last at To, in ns.
	Times int64             `json:"times,omitempty"`
	From  scheduler.Instant `json:"from,omitempty"`
	To    scheduler.Instant `json:"to,omitempty"`
	// Harms describes what faults have done to disks, if that is why the waiver applied.
	Harms []string `json:"harms,omitempty"`
}

// Exclude says why a run cannot check something. Such a run can pass.
func (l *Ledger) Exclude(what, reason string, checkers ...ID) {
	names := append([]string{}, namesOf(checkers)...)
	l.excluded = append(l.excluded, Gap{What: what, Reason: reason, Checkers: names})
}

// Gaps returns what the run has not checked so far: first the phases, then the waivers.
func (l *Ledger) Gaps() (gaps []Gap) {
	gaps = append(gaps, l.excluded...)
	if l.stopped != nil {
		gaps = append(gaps, *l.stopped)
	}
	for p, state := range l.phases {
		if row := &phases[p]; state != (phaseState{}) {
			gaps = append(gaps, Gap{
				What: row.text, Phase: row.name, Inconclusive: state.isDue,
				Checkers: append([]string{}, namesOf(row.checkers)...),
				Reason:   cmp.Or(state.reason, "the run ended early"),
			})
		}
	}
	for w := range numWaivers {
		if u := &l.uses[w]; u.times > 0 {
			gaps = append(gaps, u.gap(w))
		}
	}
	return gaps
}

func (u *use) gap(w Waiver) Gap {
	g := Gap{
		What: w.Row().Scope, Waiver: w.String(), Reason: w.Row().Text,
		Times: u.times, From: u.first, To: u.last,
	}
	for id := range numCheckers {
		if u.by[id] {
			g.Checkers = append(g.Checkers, id.String())
		}
	}
	for _, h := range u.harms {
		if text := describeHarm(h); !slices.Contains(g.Harms, text) {
			g.Harms = append(g.Harms, text)
		}
	}
	return g
}

// HarmLine is a harm, and a label with all the waivers that it is behind.
type HarmLine struct{ Label, Harm string }

// HarmLines lists each harm once that is behind a waiver which a run has used, or was denied.
func HarmLines(gaps []Gap, found []Violation) (lines []HarmLine) {
	if len(found) > 0 && found[0].Harm != "" {
		gaps = append(slices.Clip(gaps), Gap{Waiver: found[0].Waiver, Harms: []string{found[0].Harm}})
	}
	waivers := map[string][]string{}
	for _, g := range gaps {
		for _, h := range g.Harms {
			if waivers[h] == nil {
				lines = append(lines, HarmLine{Harm: h})
			}
			waivers[h] = append(waivers[h], g.Waiver)
		}
	}
	for i, line := range lines {
		lines[i].Label = "harm behind " + strings.Join(waivers[line.Harm], ", ") + ": "
	}
	return lines
}

// describeHarm is a harm with its times; empty for nil.
func describeHarm(h *harm.Harm) string {
	switch {
	case h == nil:
		return ""
	case h.Lasts():
		return fmt.Sprintf("%s, since %s", h, Seconds(h.Began))
	case h.Ended == h.Began:
		return fmt.Sprintf("%s, at %s", h, Seconds(h.Began))
	}
	return fmt.Sprintf("%s, from %s to %s", h, Seconds(h.Began), Seconds(h.Ended))
}
