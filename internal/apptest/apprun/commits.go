package apprun

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// commitWait is the wait for commits after the output has caught up. A group that has stopped
// committing repeats all later records at its next start. Only an application that commits soon in
// the runs without faults must do so in others.
type commitWait struct {
	isWaiting bool
	waited    time.Duration
	probedAt  time.Duration
}

// awaitCommits reports whether the wait is over. It writes further records, because an application
// may commit only with the next one.
func (p *pacer) awaitCommits() (isOver bool, _ *finding) {
	isLearning := p.trial.IsBaseline && p.ledger.groups.hasAny
	if !p.options.readsTopic() || p.options.Outputs == nil || !p.trial.Commits && !isLearning {
		return true, nil
	}
	w, committed := &p.commit, map[string]bool{}
	var waiting []*item
	for _, it := range p.ledger.filter(func(it *item) bool { return it.id >= p.calmFrom }) {
		committed[it.lane] = committed[it.lane] || p.ledger.groups.isPassed(it)
		waiting = append(waiting, it)
	}
	waiting = slices.DeleteFunc(waiting, func(it *item) bool { return committed[it.lane] })
	w.isWaiting = len(waiting) > 0
	p.habits.Commits = !w.isWaiting
	switch patience := p.patience(); {
	case !w.isWaiting, isLearning && w.waited >= p.withinTimeout(min(shortPatience, patience)):
		return true, nil
	case w.waited >= patience:
		return true, &finding{"uncommitted", fmt.Sprintf("the application has stopped committing: no "+
			"fault is active, and for %s it has handled records of %s, such as %s, and committed none",
			patience, waiting[0].lane, waiting[0].id), waiting[0]}
	case w.waited >= w.probedAt+time.Second:
		w.probedAt = w.waited
		for _, lane := range p.lanes { // the samples' keys may never reach a lane
			committed[lane] = committed[lane] || !p.probed[lane]
		}
		maps.DeleteFunc(committed, func(_ string, is bool) bool { return !is })
		p.probe(committed)
	}
	p.waitFor("a commit after "+waiting[0].place(), w.waited, p.patience())
	return false, nil
}
