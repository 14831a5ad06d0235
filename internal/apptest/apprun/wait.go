package apprun

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// judgeWait decides whether to wait on. No fault is active.
func (p *pacer) judgeWait(isFeederIdle bool) (isOver bool, _ *finding, _ error) {
	alive, _ := p.aliveLanes()
	silent := slices.DeleteFunc(slices.Clone(p.lanes), func(lane string) bool {
		return !p.probed[lane] || alive[lane]
	})
	waited, patience := p.quiet.counted, p.patience()
	missing := p.ledger.filter(p.ledger.isMissing)
	isKnown := func(lane string) bool { return slices.Contains(p.knownLanes, lane) }
	switch {
	case len(silent) > 0 && !slices.ContainsFunc(silent, isKnown) &&
		waited >= min(shortPatience, patience):
		p.restartForNewPartitions()
		return false, nil, nil
	case len(silent) > 0 && waited >= patience:
		found, err := p.stuck(silent[max(slices.IndexFunc(silent, isKnown), 0)], patience)
		return true, found, err
	case len(silent) > 0:
		p.reportWait("the application to handle the records of "+silent[0], patience)
		return false, nil, nil
	case len(p.probed) == 0 || !isFeederIdle && waited < patience:
		return false, nil, nil
	case len(missing) == 0:
		mayLag := p.options.Outputs == nil && p.ledger.groups.hasNewcomer
		return !mayLag || waited >= min(shortPatience, patience), nil, nil
	case p.options.Outputs == nil && waited >= patience:
		return true, stuckAt(missing[0], patience), nil
	case !slices.ContainsFunc(missing, func(it *item) bool { return it.consumedAt == 0 }):
		patience = min(p.patienceForOutput(), patience)
	}
	p.reportWait(fmt.Sprintf("the application to handle %s of %s", missing[0].id, missing[0].lane),
		patience)
	return waited >= patience, nil, nil
}

// patienceForOutput is how long the output may follow the commit or the acknowledgement. An outbox
// sends after those, and may have to wait for a request's timeout. The shrinker need not rule that
// out, because its result is measured with the full patience.
func (p *pacer) patienceForOutput() time.Duration {
	if p.trial.IsShrinking || p.options.readsLines() {
		return shortPatience
	}
	return basePatience
}

// reportWait tells the user what the run waits for: soon in the first run, and rarely in others.
func (p *pacer) reportWait(what string, patience time.Duration) {
	every, waited := time.Minute, p.quiet.counted
	if p.trial.IsFirst {
		every = shortPatience
	}
	if p.reported = min(p.reported, waited); waited >= 2*p.reported+every && !p.trial.IsRepeat {
		p.reported = waited
		p.trial.Report(fmt.Sprintf("seed %d has waited %s of %s for %s%s", p.trial.Seed,
			waited.Truncate(time.Second), patience, what, p.hint()))
	}
}

// patience is how long a correct application may show no progress after a fault.
func (p *pacer) patience() time.Duration {
	announced := time.Duration(p.observer.longestTimeout.Load()) * time.Millisecond
	if p.begun == 0 {
		announced = 0 // no member has died, and no response was lost
	}
	return cmp.Or(p.options.StuckAfter, min(basePatience+announced, maxPatience))
}

// restartForNewPartitions does what an operator does. Many clients look for new partitions only
// every five minutes, and some never.
func (p *pacer) restartForNewPartitions() {
	p.journal.event("lockstep", "restarts the instances, so that they find the added partition",
		false)
	p.supervisor.each(func(in *instance) { p.supervisor.stop(in, 0) })
	p.knownLanes = p.lanes
	p.resetCalm()
}

// stuck describes a lane that is not alive. It returns nil, nil if its records are lost instead.
func (p *pacer) stuck(lane string, patience time.Duration) (*finding, error) {
	l := &p.ledger
	all := l.filter(func(it *item) bool { return it.lane == lane })
	if f := p.refusal(all); f != nil {
		return f, nil
	}
	var waiting []*item // after the lane's last record that was handled
	for _, it := range all {
		if waiting = append(waiting, it); l.isHandled(it) {
			waiting = nil
		}
	}
	switch {
	case waiting == nil && p.options.readsTopic():
		return nil, errors.New("the cluster does not accept the input for " + lane)
	case waiting == nil:
		return &finding{symptom: "stuck", reason: stuckReason(lane, patience)}, nil
	case waiting[0].consumedAt != 0 && l.isMissing(waiting[0]) && p.progress > 0:
		return nil, nil
	}
	return stuckAt(waiting[0], patience), nil
}

func stuckAt(it *item, patience time.Duration) *finding {
	f := &finding{"stuck", stuckReason(it.lane, patience) + ", where " + it.id.String() + " waits", it}
	if it.lateGroup != "" {
		f.reason += " for group " + it.lateGroup
	}
	return f
}

func stuckReason(lane string, patience time.Duration) string {
	return fmt.Sprintf("the application is stuck: no fault is active, and for %s it has handled no "+
		"record of %s", patience, lane)
}

// refusal describes a lane of which the application has handled only a part of the last burst.
func (p *pacer) refusal(lane []*item) *finding {
	burst := lane[max(len(lane)-p.burst(), 0):]
	refused := slices.DeleteFunc(slices.Clone(burst), p.ledger.isHandled)
	if len(refused) == 0 || len(refused) == len(burst) {
		return nil
	}
	return &finding{"refuses", fmt.Sprintf("the application still rejects records: no fault is "+
		"active, and it has not handled %d of the last %d records of %s, such as %s", len(refused),
		len(burst), refused[0].lane, refused[0].id), refused[0]}
}
