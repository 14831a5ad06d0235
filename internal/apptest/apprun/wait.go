package apprun

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	simrun "github.com/lockstep/lockstep/sim/run"
)

// judgeCalm decides whether the run goes on. No fault is active.
func (p *pacer) judgeCalm(isFeederIdle bool) (isOver bool, _ *finding, _ error) {
	isOver, found, err := p.judgeWait(isFeederIdle)
	if !isOver || found != nil || err != nil || len(p.ledger.filter(p.ledger.isMissing)) > 0 {
		return isOver, found, err
	}
	if p.awaitsHeartbeat() {
		return false, nil, nil
	}
	if isOver, found = p.awaitCommits(); !isOver || found != nil {
		return isOver, found, nil
	}
	p.endEpisode()
	if found = cmp.Or(p.ledger.reordered(), p.failedWarning()); found != nil {
		return true, found, nil
	}
	hasNext, err := p.nextPoint()
	return !hasNext, nil, err
}

// awaitsHeartbeat probes once more if the heartbeats have ended, after the member's session has.
func (p *pacer) awaitsHeartbeat() bool {
	if !p.AwaitsHeartbeat || p.lastHeartbeat == p.Changes {
		return false
	}
	if p.waitFor("the next heartbeat", p.quiet, p.patience()); p.quiet >= p.patience() {
		p.lastHeartbeat = p.Changes
		p.resetCalm()
	}
	return true
}

func (p *pacer) nextPoint() (hasNext bool, err error) {
	err = p.server.Do(func(*simrun.Live) error {
		hasNext = p.trial.NextPoint(p.warnings.exits > p.episode.exits)
		p.observer.rewinds.floors = p.ledger.groups.latestCommits(p.options.Inputs)
		p.warnings.point = p.trial.Faults().Point
		return nil
	})
	if hasNext {
		p.journal.event("lockstep", "tries the point "+p.warnings.point, true)
		p.beginEpisode()
		p.resetCalm()
		p.armedFor = 0
	}
	return hasNext, err
}

// judgeWait decides whether to wait for the output.
func (p *pacer) judgeWait(isFeederIdle bool) (isOver bool, _ *finding, _ error) {
	alive, _ := p.aliveLanes()
	silent := slices.DeleteFunc(slices.Clone(p.lanes), func(lane string) bool {
		return !p.probed[lane] || alive[lane]
	})
	waited, patience := p.quiet, p.patience()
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
		p.waitFor("the application to handle the records of "+silent[0]+p.hint(), waited, patience)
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
	p.waitFor(handling(missing[0])+p.hint(), waited, patience)
	return waited >= patience, nil, nil
}

func handling(it *item) string {
	return fmt.Sprintf("the application to handle %s of %s", it.id, it.lane)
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

// patience is how long a correct application may show no progress after a fault.
func (p *pacer) patience() time.Duration {
	session := time.Duration(p.observer.sessionTimeout.Load()) * time.Millisecond
	rebalance := time.Duration(p.observer.rebalanceTimeout.Load()) * time.Millisecond
	var announced time.Duration
	switch {
	case p.Begun == 0 || !p.mayWaitForTimeout():
	case p.IsPrompt && p.episode.rebalancing < session+longRebalance: // no member is late to rejoin
		announced = session
	default:
		announced = max(session, rebalance)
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
