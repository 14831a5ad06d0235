package apprun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

const (
	tick = 50 * time.Millisecond
	// feedTime is how long the steady input lasts, unless that takes more than a tick per record.
	feedTime = 5 * time.Second
	// trickle is the time between the records that keep the application busy during a long fault.
	trickle = 500 * time.Millisecond
	// basePatience outlasts the default request timeouts of Kafka's clients, of up to a minute.
	basePatience = 75 * time.Second
	maxPatience  = 20 * time.Minute
	// shortPatience is for a record that the application has acknowledged, for a group to notice an
	// added partition, and for a new group's first commit.
	shortPatience = 10 * time.Second
	// startAttempts is how often the application may exit, per instance, before its first record.
	startAttempts = 3
	// burstPerPartition records for each output partition hardly ever miss one of them.
	burstPerPartition = 8
)

// pacer writes a run's input, and decides when the application has caught up or is stuck.
//
// The input begins with a probe, which is one record for each lane. The steady input follows when
// the application has handled a record. After the last fault the pacer probes again. A lane is
// alive if the application has handled a burst of records that were written after that fault. The
// application has caught up when all lanes are alive and no record is missing.
type pacer struct {
	*Run
	view

	steady    int // records of the steady input so far
	writtenAt time.Time
	faultAt   time.Time // when the last fault began
	// calmFrom is the first id that was written after the last fault.
	calmFrom   id
	probeAfter time.Duration   // without progress; it doubles, so that a slow application catches up
	probed     map[string]bool // the lanes that have a record from calmFrom on
	knownLanes []string        // when the instances were last started together

	progress int
	quiet    stopwatch     // since the last progress or fault
	reported time.Duration // of quiet, when the user was last told what the run waits for
}

// untilCaughtUp returns nil, nil if the application has done all that it will do.
func (p *pacer) untilCaughtUp(ctx context.Context) (*finding, error) {
	p.resetCalm()
	for {
		isFeederIdle := p.feeder.isIdle()
		if err := p.update(); err != nil {
			return nil, err
		}
		found, err := p.judgeExits()
		if found = cmp.Or(found, p.ledger.duplicated()); found != nil || err != nil {
			return found, err
		}
		if hasWritten := p.feed(); !hasWritten && !p.isDisturbed {
			if isOver, found, err := p.judgeWait(isFeederIdle); isOver {
				return found, err
			}
		}
		if err := sleep(ctx, tick); err != nil {
			return nil, err
		}
	}
}

func (p *pacer) update() error {
	v, err := p.look()
	if err != nil {
		return err
	}
	if v.begun != p.begun {
		p.faultAt = time.Now()
	}
	if v.isDisturbed || v.begun != p.begun || len(v.lanes) != len(p.lanes) {
		v.isDisturbed = true // also a fault that has ended within one tick
		p.resetCalm()
	}
	if p.view = v; p.knownLanes == nil {
		p.knownLanes = v.lanes
	}
	if progress := p.ledger.progress(); progress != p.progress {
		p.progress = progress
		p.quiet.reset()
	}
	p.quiet.run(p.supervisor.processes())
	return p.supervisor.tend()
}

func (p *pacer) resetCalm() {
	p.calmFrom, p.probeAfter, p.probed = id(len(p.ledger.items)+1), 0, map[string]bool{}
	p.quiet.reset()
}

// judgeExits fails an application that cannot start, or that must not exit.
func (p *pacer) judgeExits() (*finding, error) {
	exits := p.supervisor.exitsSoFar()
	if len(exits) == 0 {
		return nil, nil
	}
	last, hasRequests := exits[len(exits)-1], p.observer.hasRequests.Load()
	switch {
	case !hasRequests && isNotRunnable(last.status):
		return nil, fmt.Errorf("cannot run the application: %s", p.journal.lastMessage())
	case p.options.ExitFails:
		return &finding{reason: last.instance + " exits by itself with " + last.reason}, nil
	case p.begun == 0 && p.progress == 0 && len(exits) >= startAttempts*p.options.Instances:
		return &finding{reason: "the application exits before it has handled a record, with " +
			last.reason}, nil
	}
	return nil, nil
}

// feed writes the records that are due, and reports whether the steady input or a probe did.
func (p *pacer) feed() bool {
	switch rest := p.options.Records - p.steady; {
	case p.lanes == nil:
	case rest > 0 && p.progress > 0:
		for range min(rest, (p.options.Records-1)/int(feedTime/tick)+1) {
			p.write(nil)
			p.steady++
		}
		p.resetCalm()
		return true
	case p.isDisturbed:
		// Real input does not slow down for a fault, and a client's retries then meet new batches.
		pause := trickle
		if time.Since(p.faultAt) < feedTime {
			pause = min(pause, feedTime/time.Duration(p.options.Records))
		}
		if time.Since(p.writtenAt) >= pause {
			p.write(nil)
		}
		p.resetCalm()
	case p.quiet.counted >= p.probeAfter:
		p.probeAfter = max(2*p.probeAfter, time.Second)
		return p.probe()
	}
	return false
}

// burst is how many records in a row show that a lane is alive. If the application may refuse or
// drop records, they must reach each partition of the output.
func (p *pacer) burst() int {
	o, partitions := p.options, 1
	if p.steady < o.Records || o.readsTopic() && o.Expect.forbidsLoss() {
		return 1
	}
	for _, t := range p.outputs {
		partitions = max(partitions, len(t.next))
	}
	return burstPerPartition * partitions
}

// probe writes a burst to each lane that is not alive. The samples' keys may never reach a lane.
func (p *pacer) probe() (hasWritten bool) {
	skipped, written, burst := p.aliveLanes(), map[string]int{}, p.burst()
	for tries := 0; tries < 64+4*burst*len(p.lanes) && len(skipped) < len(p.lanes); tries++ {
		if lane, ok := p.write(skipped); ok {
			if written[lane]++; written[lane] == burst {
				skipped[lane] = true
			}
			p.probed[lane], hasWritten = true, true
		}
	}
	return hasWritten
}

// write takes the next id, and writes its record unless its lane is skipped.
func (p *pacer) write(skipped map[string]bool) (lane string, isWanted bool) {
	it := newItem(id(len(p.ledger.items)+1), p.options)
	p.feeder.route(it)
	p.ledger.items = append(p.ledger.items, nil)
	if isWanted = !skipped[it.lane]; isWanted && p.feeder.write(it) {
		p.ledger.items[it.id-1], it.writtenAt, p.writtenAt = it, p.journal.now(), time.Now()
	}
	return it.lane, isWanted
}

func (p *pacer) aliveLanes() map[string]bool {
	alive, inRow, burst := map[string]bool{}, map[string]int{}, p.burst()
	for _, it := range p.ledger.filter(func(it *item) bool { return it.id >= p.calmFrom }) {
		if inRow[it.lane]++; !p.ledger.isHandled(it) {
			inRow[it.lane] = 0
		} else if inRow[it.lane] >= burst {
			alive[it.lane] = true
		}
	}
	return alive
}

// judgeWait decides whether to wait on. No fault is active.
func (p *pacer) judgeWait(isFeederIdle bool) (isOver bool, _ *finding, _ error) {
	alive := p.aliveLanes()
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
		found, err := p.stuck(missing[0].lane, patience)
		return true, found, err
	case !slices.ContainsFunc(missing, func(it *item) bool { return it.consumedAt == 0 }):
		patience = min(p.patienceForOutput(), patience)
	}
	p.reportWait(fmt.Sprintf("the application to handle %s of %s", missing[0].id, missing[0].lane),
		patience)
	return waited >= patience, nil, nil
}

// patienceForOutput is how long the output may follow the commit or the acknowledgement. An outbox
// sends after the commit, and may have to wait for a request's timeout. A run that only repeats a
// failure need not rule that out again.
func (p *pacer) patienceForOutput() time.Duration {
	if p.trial.IsRepeat || !p.options.readsTopic() {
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
	f := &finding{symptom: "stuck", reason: fmt.Sprintf("the application is stuck: no fault is "+
		"active, and for %s it has handled no record of %s", patience, lane)}
	switch {
	case waiting == nil && p.options.readsTopic():
		return nil, errors.New("the cluster does not accept the input for " + lane)
	case waiting == nil:
		return f, nil
	case waiting[0].consumedAt != 0 && l.isMissing(waiting[0]) && p.progress > 0:
		return nil, nil
	}
	f.item = waiting[0]
	f.reason += ", where " + f.item.id.String() + " waits"
	if f.item.lateGroup != "" {
		f.reason += " for group " + f.item.lateGroup
	}
	return f, nil
}

// refusal describes a lane of which the application has handled only a part of the last burst.
func (p *pacer) refusal(lane []*item) *finding {
	burst := lane[max(len(lane)-p.burst(), 0):]
	refused := slices.DeleteFunc(slices.Clone(burst), p.ledger.isHandled)
	if len(refused) == 0 || len(refused) == len(burst) {
		return nil
	}
	return &finding{"refuses", fmt.Sprintf("the application still refuses records: no fault is "+
		"active, and it has not handled %d of the last %d records of %s, such as %s", len(refused),
		len(burst), refused[0].lane, refused[0].id), refused[0]}
}
