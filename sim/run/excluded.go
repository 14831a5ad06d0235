package run

import "github.com/lockstep/lockstep/sim/internal/judge"

// excludeCheckers tells the ledger why the run has no checkers.
func (r *run) excludeCheckers() {
	reason := "the checkers were turned off"
	if r.schedule.Options.Cluster.IsRebuilt() {
		reason = "the checkers do not know the history of a rebuilt cluster"
	}
	if r.schedule.Options.Rule.On() {
		reason = "the checkers assume the built-in rules; this run checks only that committed " +
			"records and metadata survive, and that the cluster recovers"
	}
	r.judge.ledger.Exclude("logs, metadata and clients' histories", reason)
}

// excludeSimulatedClients tells the ledger if the simulated clients only add load to live ones.
func (r *run) excludeSimulatedClients() {
	o := &r.schedule.Options
	if o.Live.On() && len(o.Producers)+len(o.Consumers)+len(o.Groups)+o.TransactorCount() > 0 {
		r.judge.ledger.Exclude("the responses to simulated clients",
			"live clients may change the same records and settings", judge.H1, judge.Client)
	}
}
