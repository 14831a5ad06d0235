package appfuzz

import (
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
)

// choice is a fault that seeds draw.
type choice struct {
	weight int
	fault  schedule.Fault
	aimed  string // in place of fault: a kind of serve.ClientKinds, for the request's sender
}

// menu has faults that a correct application survives. None of them changes a clock, a setting or
// fsynced data.
var menu = []choice{
	{4, schedule.Fault{Kind: schedule.Kill, Target: receiver}, ""},
	{2, schedule.Fault{Kind: schedule.PowerLoss, Target: receiver, Size: 1}, ""},
	{2, schedule.Fault{Kind: schedule.CleanRestart, Target: receiver}, ""},
	{2, schedule.Fault{Kind: schedule.Pause, Target: receiver}, ""},
	{3, schedule.Fault{Kind: schedule.IsolateNodes, Target: receiver}, ""},
	{1, schedule.Fault{Kind: schedule.Isolate, Target: receiver}, ""},
	{1, schedule.Fault{Kind: schedule.Delay, Target: receiver, Size: 400_000}, ""},
	{2, schedule.Fault{Kind: schedule.PartitionTwo, Target: receiver, Peer: schedule.Clients}, ""},
	{3, schedule.Fault{Kind: schedule.PartitionOne, Target: receiver, Peer: schedule.Clients}, ""},
	{1, schedule.Fault{Kind: schedule.Reset, Target: receiver, Peer: schedule.Clients}, ""},
	{2, schedule.Fault{Kind: schedule.Isolate, Target: schedule.Clients}, ""},
	{weight: 2, aimed: serve.StallClient},
	{weight: 1, aimed: serve.CutClient},
	{weight: 3, aimed: serve.ZombieClient},
	{weight: 4, aimed: serve.FailRequest},
	{weight: 1, aimed: serve.DelayRequest},
	{weight: 2, aimed: serve.LoseResponse},
}

const maxSteps = 6

// draw returns the plan of a seed. It depends only on its arguments and on the profile.
func (p profile) draw(seed uint64, longest time.Duration) Plan {
	r := virtual.Rand(seed, "application/faults")
	plan := Plan{Seed: seed}
	for range 2 + r.IntN(maxSteps-1) {
		use := weighted(r, p, func(u apiUse) int { return u.weight })
		source := use.sources[r.IntN(len(use.sources))]
		step := Step{Source: source.Source, Number: 1 + int(r.Float64()*float64(source.requests))}
		c := weighted(r, menu, func(c choice) int {
			if !isFairAt(step.API, c.aimed) {
				return 0
			}
			return c.weight
		})
		if step.Fault = c.fault; c.aimed != "" {
			step.Aimed = drawAimed(r, step.API, c.aimed)
		}
		if d := drawDuration(r, longest); step.Fault.Kind != schedule.Reset {
			step.Fault.For = d
		}
		if c.aimed == serve.ZombieClient { // the group needs time to move on
			step.Fault.For = max(step.Fault.For, (longest / 2).Round(time.Millisecond))
		}
		plan.Steps = append(plan.Steps, step)
	}
	return plan
}

// drawDuration draws from below to above the timeouts that an application may have.
func drawDuration(r *rand.Rand, longest time.Duration) time.Duration {
	parts := []time.Duration{30, 10, 3, 2, 1, 1}
	return max((longest / parts[r.IntN(len(parts))]).Round(time.Millisecond), time.Millisecond)
}

func weighted[T any](r *rand.Rand, all []T, weight func(T) int) T {
	total := 0
	for _, x := range all {
		total += weight(x)
	}
	i := 0
	for n := r.IntN(total); n >= weight(all[i]); i++ {
		n -= weight(all[i])
	}
	return all[i]
}
