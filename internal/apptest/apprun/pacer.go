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
	// trickle is the time between the records that keep the application busy during a fault.
	trickle = 500 * time.Millisecond
	// basePatience outlasts the default request timeouts of Kafka's clients, of up to a minute.
	basePatience = 75 * time.Second
	maxPatience  = 20 * time.Minute
	// shortPatience is for a record that the application has committed or acknowledged, and for a
	// group to notice an added partition.
	shortPatience = 10 * time.Second
	// startAttempts is how often the application may exit, per instance, before its first record.
	startAttempts = 3
)

// pacer writes a run's input, and decides when the application has caught up or is stuck.
//
// The input begins with a probe, which is one record for each lane. The steady input follows when
// the application has handled a record. After the last fault the pacer probes again. A lane is
// alive if the application has handled a record that was written after that fault. The application
// has caught up when all lanes are alive and no record is missing.
type pacer struct {
	*Run
	view

	steady    int // records of the steady input so far
	writtenAt time.Time
	// calmFrom is the first id that was written after the last fault.
	calmFrom   id
	probeAfter time.Duration // without progress; it doubles, so that a slow application catches up
	probed     map[int]bool  // the lanes that have a record from calmFrom on
	knownLanes int           // when the instances were last started together

	progress int
	quiet    stopwatch // since the last progress or fault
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
	if v.isDisturbed || v.begun != p.begun || v.lanes != p.lanes {
		v.isDisturbed = true // also a fault that has ended within one tick
		p.resetCalm()
	}
	p.view, p.knownLanes = v, cmp.Or(p.knownLanes, v.lanes)
	if progress := p.ledger.progress(); progress != p.progress {
		p.progress = progress
		p.quiet.reset()
	}
	p.quiet.run(p.supervisor.processes())
	return p.supervisor.tend()
}

func (p *pacer) resetCalm() {
	p.calmFrom, p.probeAfter, p.probed = id(len(p.ledger.items)+1), 0, map[int]bool{}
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
	case p.lanes == 0:
	case rest > 0 && p.progress > 0:
		for range min(rest, (p.options.Records-1)/int(feedTime/tick)+1) {
			p.write(nil)
			p.steady++
		}
		p.resetCalm()
		return true
	case p.isDisturbed:
		if time.Since(p.writtenAt) >= trickle {
			p.write(nil)
		}
		p.resetCalm()
	case p.quiet.counted >= p.probeAfter:
		p.probeAfter = max(2*p.probeAfter, time.Second)
		return p.probe()
	}
	return false
}

// probe writes a record to each lane that is not alive. The samples' keys may never reach a lane.
func (p *pacer) probe() (hasWritten bool) {
	skipped := p.aliveLanes()
	for tries := 0; tries < 64+4*p.lanes && len(skipped) < p.lanes; tries++ {
		if lane, ok := p.write(skipped); ok {
			skipped[lane], p.probed[lane], hasWritten = true, true, true
		}
	}
	return hasWritten
}

// write takes the next id, and writes its record unless its lane is skipped.
func (p *pacer) write(skipped map[int]bool) (lane int, isWanted bool) {
	n := id(len(p.ledger.items) + 1)
	lane = p.feeder.laneOf(n, p.lanes)
	var it *item
	if isWanted = !skipped[lane]; isWanted && p.feeder.write(n, lane) {
		it, p.writtenAt = &item{id: n, lane: lane, offset: -1, writtenAt: p.journal.now()}, time.Now()
	}
	p.ledger.items = append(p.ledger.items, it)
	return lane, isWanted
}

func (p *pacer) aliveLanes() map[int]bool {
	alive := map[int]bool{}
	for _, it := range p.ledger.filter(p.ledger.isHandled) {
		if it.id >= p.calmFrom {
			alive[it.lane] = true
		}
	}
	return alive
}

// judgeWait decides whether to wait on. No fault is active.
func (p *pacer) judgeWait(isFeederIdle bool) (isOver bool, _ *finding, _ error) {
	alive := p.aliveLanes()
	var silent []int
	for lane := range p.lanes {
		if p.probed[lane] && !alive[lane] {
			silent = append(silent, lane)
		}
	}
	waited, patience := p.quiet.counted, p.patience()
	missing := p.ledger.filter(p.ledger.isMissing)
	isUnconsumed := func(it *item) bool { return it.consumedAt == 0 }
	switch {
	case len(silent) > 0 && silent[0] >= p.knownLanes && waited >= min(shortPatience, patience):
		p.restartForNewPartitions()
		return false, nil, nil
	case len(silent) > 0 && waited >= patience:
		found, err := p.stuck(silent[0], patience)
		return true, found, err
	case len(silent) > 0 || len(p.probed) == 0 || !isFeederIdle && waited < patience:
		return false, nil, nil
	case p.options.Output == "" && len(missing) > 0 && waited >= patience:
		found, err := p.stuck(missing[0].lane, patience)
		return true, found, err
	case slices.ContainsFunc(missing, isUnconsumed):
		return waited >= patience, nil, nil
	}
	return len(missing) == 0 || waited >= min(shortPatience, patience), nil, nil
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

func (p *pacer) stuck(lane int, patience time.Duration) (*finding, error) {
	var waiting []*item // after the lane's last record that was handled
	for _, it := range p.ledger.filter(func(it *item) bool { return it.lane == lane }) {
		if waiting = append(waiting, it); p.ledger.isHandled(it) {
			waiting = nil
		}
	}
	if waiting == nil && p.options.readsTopic() {
		return nil, errors.New("the cluster does not accept the input for " + p.ledger.laneName(lane))
	}
	f := &finding{symptom: "stuck", reason: fmt.Sprintf("the application is stuck: no fault is "+
		"active, and for %s it has handled no record of %s", patience, p.ledger.laneName(lane))}
	if waiting != nil {
		f.item = waiting[0]
		f.reason += ", where " + f.item.id.String() + " waits"
	}
	return f, nil
}
