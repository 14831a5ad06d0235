package verdict

import (
	"time"

	"github.com/lockstep/lockstep/sim/measure"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Outage is the longest time without a success, from the trouble on.
type Outage struct {
	For time.Duration
	// UntilBack says that it ended only when what died was back.
	UntilBack bool
}

// Outcome is what one run has shown. Where a coordinator dies, Writes are the commits that it
// takes, and there are no reads.
type Outcome struct {
	Writes, Reads Outage
	Latency       time.Duration // of writes, the median
	Lost          int64         // acknowledged records that no client can read in the end
	LostTime      time.Duration // in which they were written
	All           bool          // nothing is left of what was written before the trouble
	Digest        string        // of the run, for its link
	Failure       string        // why the run says nothing; empty if it does
	Verdict       run.Verdict
	Interrupted   bool
	// Replaced is how long after the trouble the partition had a new leader; 0 if it got none.
	Replaced time.Duration
	// HealthyLatency is the median latency of writes before the trouble.
	HealthyLatency time.Duration
}

// Play does a run of a Setup's schedule.
func Play(s *schedule.Schedule, o run.RunOptions) *Outcome {
	c := &clients{Watch: measure.New(s), schedule: s}
	o.Watch = c
	if log := coordinated(&s.Options); log != "" {
		c.commits = &commits{log: log}
		o.Trace = c.commits
	}
	c.watchElections(&o)
	r := run.Run(s, o)
	out := &Outcome{Digest: r.Expected().Digest, Verdict: r.Verdict(), Interrupted: r.Interrupted}
	switch {
	case out.Verdict != run.Passed:
		out.Failure = out.Verdict.String() + ": " + r.Reason()
	case c.commits != nil:
		c.commits.tell(out, c)
	default:
		c.tell(out, r)
	}
	return out
}

// tell says what the run's clients saw.
func (c *clients) tell(out *Outcome, r *run.Result) {
	steady := c.Producer(0, r)
	out.Writes = c.outage(c.writes, steady.Unavailable)
	out.Reads = c.outage(c.reads, c.Consumer(0).Unavailable)
	out.Latency, out.Replaced = steady.P50, c.replaced
	out.HealthyLatency = c.HealthyLatency(0)
	for i, lost := range r.Lost {
		if isCrowd(&c.schedule.Options, i) {
			continue
		}
		out.Lost += lost
		out.LostTime += time.Duration(lost) * c.schedule.Options.Producers[i].Interval
	}
	out.All = out.Lost > 0 && out.Lost >= c.before
}
