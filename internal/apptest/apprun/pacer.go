package apprun

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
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
	// shortPatience is for a line that the application has acknowledged, for a group to notice an
	// added partition, and for a new group's first commit.
	shortPatience = 10 * time.Second
	// reachLimit is how long the input flows for a fault that waits for its request. It outlasts
	// two default intervals of heartbeats and of automatic commits.
	reachLimit = 12 * time.Second
	// Just before a fault of a Produce the input comes in clumps, so that batches wait behind it.
	clump, mostClumps = 12, 4
	// startAttempts is how often the application may exit, per instance, before its first record.
	startAttempts = 3
	// A burst has burstPerPartition records for each output partition. A sticky partitioner sends
	// them all to one, so up to mostBursts follow while a partition has got none.
	burstPerPartition, mostBursts = 8, 40
)

// pacer writes a run's input, and decides when the application has caught up or is stuck.
//
// The input begins with a probe, which is one record for each lane. The steady input follows when
// the application has handled a record. After the last fault the pacer probes again. A lane is
// alive if the application has handled a burst of records that were written after that fault. The
// application has caught up when all lanes are alive and no record is missing. In a sweep the next
// point then follows, and the input flows only during its faults.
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

	clock    stopwatch
	progress int
	quiet    time.Duration // since the last progress or fault
	armedFor time.Duration // since a fault has last changed
	status   appfuzz.Status

	episode       episode
	commit        commitWait
	lastHeartbeat int // the value of Changes at which the wait for a heartbeat has timed out
}

// untilCaughtUp returns nil, nil if the application has done all that it will do.
func (p *pacer) untilCaughtUp(ctx context.Context) (*finding, error) {
	if p.resetCalm(); p.trial.IsSweep() {
		p.steady = p.options.Records
	}
	for {
		isFeederIdle := p.feeder.isIdle()
		if err := p.update(); err != nil {
			return nil, err
		}
		found, err := p.judgeExits()
		found = cmp.Or(found, p.ledger.duplicated(), p.failedWarning())
		if found != nil || err != nil {
			return found, err
		}
		if hasWritten := p.feed(); !hasWritten && !p.isDisturbed {
			if isOver, found, err := p.judgeCalm(isFeederIdle); isOver {
				return found, err
			}
		}
		p.publishStatus()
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
	elapsed := p.clock.lap(p.supervisor.processes())
	if v.Changes != p.Changes {
		p.faultAt = time.Now()
	}
	p.armedFor += elapsed
	if v.isDisturbed || v.Changes != p.Changes || len(v.lanes) != len(p.lanes) {
		v.isDisturbed, p.armedFor = true, 0 // also a fault that has ended within one tick
		p.waitFor("the end of a fault", 0, 0)
	}
	if p.view = v; !v.isDisturbed && v.IsArmed && p.armedFor < p.reach() {
		if p.isDisturbed = true; p.progress > 0 {
			p.faultAt = time.Now()
		}
		p.waitFor("the request of a fault", p.armedFor, p.reach())
	}
	if p.isDisturbed {
		p.resetCalm()
	}
	if p.knownLanes == nil {
		p.knownLanes = v.lanes
	}
	p.noteProgress()
	p.pass(elapsed)
	p.noteWarnings(!p.IsPrompt)
	return p.supervisor.tend()
}

// reach leaves the application time to start.
func (p *pacer) reach() time.Duration {
	if p.progress == 0 {
		return p.withinTimeout(p.patience())
	}
	return p.withinTimeout(reachLimit)
}

// withinTimeout shortens a wait that is the run's own choice, and no fault of the application.
func (p *pacer) withinTimeout(d time.Duration) time.Duration {
	return min(d, cmp.Or(p.options.Timeout/8, d))
}

func (p *pacer) noteProgress() {
	progress := p.ledger.progress()
	if progress == p.progress {
		return
	}
	if p.progress == 0 {
		p.armedFor = 0
		p.episode.first = id(len(p.ledger.items) + 1)
	}
	if p.quiet >= leastStall {
		p.episode.stalled += p.quiet
	}
	p.progress, p.quiet = progress, 0
}

func (p *pacer) pass(elapsed time.Duration) {
	p.quiet += elapsed
	if p.trial.IsBaseline && p.progress > 0 && p.quiet >= leastStall {
		p.habits.Stalls = p.habits.Stalls || len(p.ledger.filter(p.ledger.isMissing)) > 0 ||
			len(p.unanswered()) > 0
	}
	if p.commit.isWaiting {
		p.commit.waited += elapsed
	}
	if p.ledger.groups.isRebalancing && !p.isDisturbed {
		p.episode.rebalancing += elapsed
	}
	p.watchSleepers(elapsed)
}

func (p *pacer) resetCalm() {
	p.calmFrom, p.probeAfter, p.probed = id(len(p.ledger.items)+1), 0, map[string]bool{}
	p.quiet, p.commit = 0, commitWait{}
}

func (p *pacer) waitFor(what string, waited, patience time.Duration) {
	p.status = appfuzz.Status{WaitsFor: what, Waited: waited, Patience: patience}
}

// publishStatus counts an application that has not started after some time as idle.
func (p *pacer) publishStatus() {
	s := p.status
	s.WaitsFor, s.Point = cmp.Or(s.WaitsFor, "the application's first record"), p.Point
	s.IsIdle = (p.progress > 0 || p.quiet >= leastStall) && !p.clock.isStarved()
	p.trial.SetStatus(s)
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
	case p.Begun == 0 && p.progress == 0 && len(exits) >= startAttempts*p.options.Instances:
		return &finding{reason: "the application exits before it has handled a record, with " +
			last.reason + p.portHint()}, nil
	}
	return nil, nil
}

func (p *pacer) portHint() string {
	if p.options.Request == nil {
		return ""
	}
	return " (each instance must listen at the port in $PORT)"
}

// feed writes the records that are due, and reports whether the steady input or a probe did.
func (p *pacer) feed() bool {
	switch rest := p.options.Records - p.steady; {
	case p.lanes == nil:
	case p.IsNearProduce && p.progress > 0 && p.episode.clumps < mostClumps:
		p.episode.clumps++
		for range clump {
			p.write(nil)
		}
		p.resetCalm()
		return true
	case rest > 0 && p.progress > 0:
		for range min(rest, (p.options.Records-1)/int(feedTime/tick)+1) {
			p.write(nil)
			p.steady++
		}
		p.waitFor("the end of the input", 0, 0)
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
	case p.pausesInput():
	case p.quiet >= p.probeAfter:
		p.probeAfter = max(2*p.probeAfter, time.Second)
		alive, _ := p.aliveLanes()
		return p.probe(alive)
	default:
		if _, unproven := p.aliveLanes(); len(unproven) > 0 {
			skipped := map[string]bool{}
			for _, lane := range p.lanes {
				if !unproven[lane] {
					skipped[lane] = true
				}
			}
			return p.probe(skipped)
		}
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

// probe writes a burst to each lane that is not skipped. The samples' keys may never reach a lane.
func (p *pacer) probe(skipped map[string]bool) (hasWritten bool) {
	written, burst := map[string]int{}, p.burst()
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

// aliveLanes also returns the lanes that need another burst, although their last one was handled.
func (p *pacer) aliveLanes() (alive, unproven map[string]bool) {
	alive, unproven = map[string]bool{}, map[string]bool{}
	inRow, burst := map[string]int{}, p.burst()
	needed := burst
	if burst > 1 && p.hasIdleOutput() {
		needed *= mostBursts
	}
	for _, it := range p.ledger.filter(func(it *item) bool { return it.id >= p.calmFrom }) {
		if inRow[it.lane]++; !p.ledger.isHandled(it) {
			inRow[it.lane] = 0
		} else if inRow[it.lane] >= needed {
			alive[it.lane] = true
		}
	}
	for lane, count := range inRow { // order: each lane alone
		if count >= burst && !alive[lane] {
			unproven[lane] = true
		}
	}
	return alive, unproven
}

// hasIdleOutput reports whether a partition of the output has records, but none from calmFrom on.
func (p *pacer) hasIdleOutput() bool {
	newest := map[event.Partition]id{}
	for _, s := range p.ledger.outputs {
		for _, n := range s.ids {
			newest[s.partition] = max(newest[s.partition], n)
		}
	}
	return len(newest) > 0 && slices.Min(slices.Collect(maps.Values(newest))) < p.calmFrom
}
