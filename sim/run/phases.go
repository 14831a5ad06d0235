package run

import "github.com/lockstep/lockstep/sim/internal/judge"

// phase is a part of a run. A run passes only if it finishes each of its phases.
type phase struct {
	id        judge.Phase
	isPlanned bool        // the schedule has this phase
	play      func() bool // reports whether the phase has finished, so that the run can continue
	// outlivesFork says that the phase also runs after the excuse metadata-forked.
	outlivesFork bool
}

func (r *run) phases() []phase {
	o := &r.schedule.Options
	return []phase{
		{judge.Forming, true, r.form, true},
		{judge.Faults, true, r.struggle, true},
		{judge.Healing, true, r.settle, true},
		{judge.ReadingAgain, o.HasTier(), r.readAgain, false},
		{judge.Latency, o.Encore && len(r.clients.Producers) > 0, r.checkLatency, false},
		{judge.Tiering, o.HasTier(), r.settleTier, false},
		{judge.Audit, true, r.judge.atEnd, true},
		{judge.Restoring, r.hasBackups(), r.restoreBackups, false},
	}
}

func (r *run) play() {
	ledger, planned := r.judge.ledger, r.plan()
	r.startAll()
	for _, p := range planned {
		switch {
		case r.judge.isForked() && !p.outlivesFork:
			ledger.Abandon(forkReason)
		case p.play():
			ledger.Finish(p.id)
		case r.result.Interrupted:
			ledger.Abandon("the run was interrupted")
			r.judge.reportHistory()
			return
		default:
			r.judge.reportHistory()
			return // with a violation, or the phase has told the ledger why
		}
	}
	if r.endsAbruptly() {
		ledger.Abandon(recordingEnds)
	}
}

// plan enters the run's phases in the ledger, and returns those that are to be played.
func (r *run) plan() (planned []phase) {
	ledger := r.judge.ledger
	for _, p := range r.phases() {
		switch {
		case !p.isPlanned:
		case p.id > judge.Faults && r.endsAbruptly():
			ledger.Omit(p.id, recordingEnds)
		case p.id == judge.Tiering && !r.isFrequent(r.schedule.Options.Tier.Interval):
			ledger.Omit(p.id, "the task interval is more than an eighth of the time to settle")
		default:
			ledger.Plan(p.id)
			planned = append(planned, p)
		}
	}
	if r.endsAbruptly() && r.judge.hasCustomAudit() {
		ledger.Plan(judge.Audit)
	}
	return planned
}

const recordingEnds = "a recording of live clients ends with its last input"

// endsAbruptly reports whether the run is over with its main phase. A recording of live clients
// does not say how the clients would have continued.
func (r *run) endsAbruptly() bool { return r.tape != nil && r.schedule.Options.Settle == 0 }
