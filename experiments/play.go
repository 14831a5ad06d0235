package experiments

import (
	"cmp"
	"slices"
	"time"

	"github.com/lockstep/lockstep/sim"
	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/run"
)

// Run is one run that has ended, as columns see it.
type Run struct {
	*sim.Result
	Producers []measure.Producer
	Consumers []measure.Consumer
	Unowned   time.Duration // how long a partition had no reader in its group
	Events    *Events       // nil unless the experiment asks for them

	healthy []time.Duration // by producer: its median latency before the first fault
}

// Options says which seeds to play.
type Options struct {
	From, Seeds uint64 // of each case
	Workers     int
	Interrupted func() bool       // may be nil
	Progress    func(done uint64) // is told how many runs are done; may be nil

	ElectionRule string // unclean.recovery.rule; empty: Apache Kafka's; "lockstepd": all its rules
}

func (o *Options) isInterrupted() bool { return o.Interrupted != nil && o.Interrupted() }

// Play runs all seeds of all cases. The number of workers changes nothing but the time it takes.
func (e *Experiment) Play(o Options) *Table {
	began := time.Now()
	t := newTable(e, &o)
	cases := uint64(len(e.Cases))
	many := run.Many{Runs: cases * o.Seeds, Workers: o.Workers, Interrupted: o.Interrupted, Progress: o.Progress}
	run.Each(many, func(i uint64, options sim.RunOptions) *Run {
		return e.runOf(newPlan(e, &e.Cases[i%cases], o.From+i/cases, o.ElectionRule).Schedule, options)
	}, func(i uint64, r *Run) { t.Rows[i%cases].take(t, i/cases, r) })
	t.finish(o.isInterrupted(), time.Since(began))
	return t
}

// runOf plays one seed of a case.
func (e *Experiment) runOf(s *sim.Schedule, o sim.RunOptions) *Run {
	w := measure.New(s)
	o.Watch = w
	r := &Run{}
	if e.Traced {
		r.Events = &Events{Appended: map[replica]int64{}}
		o.Trace = r.Events
	}
	r.Result = sim.Run(s, o)
	r.Unowned = w.Unowned()
	for i := range s.Options.Producers {
		r.Producers = append(r.Producers, w.Producer(i, r.Result))
		r.healthy = append(r.healthy, w.HealthyLatency(i))
	}
	for i, moved := range r.Takeovers { // the producers have left the source for a standby
		r.Producers[i].Unavailable, r.Producers[i].Lost = moved.Outage, moved.Lost
	}
	for i := range s.Options.Consumers {
		r.Consumers = append(r.Consumers, w.Consumer(i))
	}
	return r
}

// Failure is a run that broke a promise, or that proves nothing. Its numbers are not in the table.
type Failure struct {
	Case    string      `json:"case"`
	Seed    uint64      `json:"seed"`
	Verdict sim.Verdict `json:"verdict"`
	Reason  string      `json:"reason"`
}

// take takes a run into the row.
func (row *Row) take(t *Table, seed uint64, r *Run) {
	switch v := r.Verdict(); v {
	case sim.Interrupted:
		return
	case sim.Passed:
	default:
		t.Failures = append(t.Failures, Failure{row.Case, t.From + seed, v, r.Reason()})
		return
	}
	row.Seeds++
	for i, c := range t.experiment.Columns {
		row.values[i][seed] = c.Of(r)
		if t.experiment.hasOutages() && t.experiment.neverEnds(r, i) {
			row.Cells[i].Never++
		}
	}
	row.played[seed] = true
}

// finish makes numbers of what the runs have shown.
func (t *Table) finish(interrupted bool, wall time.Duration) {
	t.Interrupted, t.WallSeconds = interrupted, wall.Seconds()
	slices.SortFunc(t.Failures, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.Case, b.Case))
	})
	for _, row := range t.Rows {
		for i, c := range t.experiment.Columns {
			c.As.of(row.sample(i), &row.Cells[i])
		}
	}
	t.judge()
}
