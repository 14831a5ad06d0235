package outages

import (
	"slices"

	"github.com/lockstep/lockstep/sim/run"
)

// Row is the worst of all places and topologies for one model and way. Its counts are sums.
type Row struct {
	Model  string `json:"model"`
	Way    string `json:"way"`
	Cases  int    `json:"cases"`
	Failed int    `json:"failed"`
	run.Outages
}

// Rows sums up outcomes, in the order of their first case.
func Rows(outcomes []Outcome) (rows []Row) {
	for i := range outcomes {
		o := &outcomes[i]
		at := slices.IndexFunc(rows, func(r Row) bool { return r.Model == o.Model && r.Way == o.Way })
		if at < 0 {
			at, rows = len(rows), append(rows, Row{Model: o.Model, Way: o.Way})
		}
		rows[at].add(o)
	}
	return rows
}

func (r *Row) add(o *Outcome) {
	if r.Cases++; o.HasFailed() {
		r.Failed++
	}
	if o.Outages == nil {
		return
	}
	r.Goal = max(r.Goal, o.Goal)
	r.Reentries, r.LeaderChanges = r.Reentries+o.Reentries, r.LeaderChanges+o.LeaderChanges
	if r.Operations == nil {
		r.Operations = slices.Clone(o.Operations)
		return
	}
	for i, x := range o.Operations {
		worst := &r.Operations[i]
		worst.Longest, worst.Lasts = max(worst.Longest, x.Longest), worst.Lasts || x.Lasts
		worst.Flaps += x.Flaps
	}
}

// Group is the failed cases with one model, way and checker.
type Group struct {
	Case              // the first one
	Checker  string   `json:"checker"` // empty if the run itself broke
	Places   []string `json:"places"`  // of all cases, as in combined/n1
	Reason   string   `json:"reason"`  // of the first case
	Schedule string   `json:"schedule"`
}

// Groups groups the failed cases of a search with a seed.
func Groups(outcomes []Outcome, seed uint64) (groups []Group) {
	for i := range outcomes {
		o := &outcomes[i]
		if !o.HasFailed() {
			continue
		}
		at := slices.IndexFunc(groups, func(g Group) bool {
			return g.Model == o.Model && g.Way == o.Way && g.Checker == o.Checker
		})
		if at < 0 {
			at, groups = len(groups), append(groups, Group{
				Case: o.Case, Checker: o.Checker, Reason: o.Reason, Schedule: o.Schedule(seed).String(),
			})
		}
		groups[at].Places = append(groups[at].Places, o.Topology+"/"+o.Place)
	}
	return groups
}
