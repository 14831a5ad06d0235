package fuzz

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/settings"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Unreached lists the parts of the broker about which a campaign's verdict says nothing.
type Unreached struct {
	Features    []string `json:"features"`    // that no run used
	Faults      []string `json:"faults"`      // kinds that never had an effect
	APIs        []string `json:"apis"`        // that no client sent in any version
	APIVersions []string `json:"apiVersions"` // unsent versions of the other APIs: "Fetch/4"
	Checkers    []string `json:"checkers"`    // built-in checkers that compared nothing
	Thresholds  []string `json:"thresholds"`  // that the core never read while they were lowered
}

func unreachedOf(s *run.Stats) Unreached {
	u := Unreached{[]string{}, []string{}, []string{}, []string{}, []string{}, []string{}}
	for _, name := range settings.ThresholdNames() {
		if s.Thresholds[name] == 0 {
			u.Thresholds = append(u.Thresholds, name)
		}
	}
	for f, runs := range s.Features {
		if runs == 0 {
			u.Features = append(u.Features, run.Feature(f).String())
		}
	}
	for k, effects := range s.Effective {
		if effects == 0 {
			u.Faults = append(u.Faults, schedule.Kind(k).String())
		}
	}
	sent := map[string]bool{}
	for version := range s.Requests { // order: a set
		api, _, _ := strings.Cut(version, "/")
		sent[api] = true
	}
	for _, version := range s.Requests.Never() {
		if api, _, _ := strings.Cut(version, "/"); sent[api] {
			u.APIVersions = append(u.APIVersions, version)
		} else if !slices.Contains(u.APIs, api) {
			u.APIs = append(u.APIs, api)
		}
	}
	u.Checkers = append(u.Checkers, judge.Idle(s.Compared)...)
	return u
}

// rows has one row of the summary for each list that is not empty.
func (u *Unreached) rows() (rows [][2]string) {
	add := func(label string, names []string) {
		if len(names) > 0 {
			rows = append(rows, [2]string{label, abridge(names)})
		}
	}
	add("features never used", u.Features)
	add("faults without effect", u.Faults)
	add("APIs never sent", u.APIs)
	add("versions never sent", u.APIVersions)
	if len(u.Checkers) > 0 {
		rows = append(rows, [2]string{"checkers never used", describeSome(u.Checkers)})
	}
	return rows
}

// describeSome names the first checkers in words, and counts the others.
func describeSome(checkers []string) string {
	const most = 3
	var titles []string
	for _, name := range checkers[:min(len(checkers), most)] {
		titles = append(titles, judge.Describe(name))
	}
	if len(checkers) > most {
		titles = append(titles, fmt.Sprintf("and %d more, see --json", len(checkers)-most))
	}
	return strings.Join(titles, "; ")
}

// valueWidth keeps a line of the summary within 100 columns.
const valueWidth = 68

// abridge joins as many names as fit into valueWidth, and counts the others.
func abridge(names []string) string {
	text := strings.Join(names, ", ")
	for n := len(names) - 1; n > 0 && len(text) > valueWidth; n-- {
		text = fmt.Sprintf("%s and %d more, see --json", strings.Join(names[:n], ", "), len(names)-n)
	}
	return text
}
