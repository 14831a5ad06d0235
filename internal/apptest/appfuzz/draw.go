package appfuzz

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// choice is a fault that seeds draw. Its step has neither a request nor a duration.
type choice struct {
	weight int
	Step
}

func atReceiver(kind schedule.Kind, peer string, size int64) Step {
	return Step{Fault: schedule.Fault{Kind: kind, Target: receiver, Peer: peer, Size: size}}
}

func atSender(kind string) Step { return Step{Aimed: serve.Fault{Kind: kind, Client: sender}} }

// menu has faults that a correct application survives. None of them changes a clock, a setting or
// fsynced data.
var menu = []choice{
	{4, atReceiver(schedule.Kill, "", 0)},
	{2, atReceiver(schedule.PowerLoss, "", 1)},
	{2, atReceiver(schedule.CleanRestart, "", 0)},
	{2, atReceiver(schedule.RollingRestart, "", 0)},
	{2, atReceiver(schedule.Pause, "", 0)},
	{3, atReceiver(schedule.IsolateNodes, "", 0)},
	{1, atReceiver(schedule.Isolate, "", 0)},
	{1, atReceiver(schedule.Delay, "", 400_000)},
	{2, atReceiver(schedule.PartitionTwo, schedule.Clients, 0)},
	{3, atReceiver(schedule.PartitionOne, schedule.Clients, 0)},
	{1, atReceiver(schedule.Reset, schedule.Clients, 0)},
	{2, Step{Fault: schedule.Fault{Kind: schedule.Isolate, Target: schedule.Clients}}},
	{2, atSender(serve.StallClient)},
	{1, atSender(serve.CutClient)},
	{3, atSender(serve.ZombieClient)},
	{5, atSender(serve.FailRequest)},
	{1, atSender(serve.DelayRequest)},
	{3, atSender(serve.LoseResponse)},
	{1, Step{Own: Outage}},
	{1, Step{Own: BrokerStaysDown}},
	{3, Step{Own: MoveLeaders}},
	{8, Step{Own: KillInstance}},
	{4, Step{Own: PauseInstance}},
	{2, Step{Own: StopInstance}},
	{2, Step{Own: RestartInstance}},
	{2, Step{Own: AddInstance}},
	{1, Step{Own: MorePartitions}},
}

// checkKinds rejects a name that is not the kind of a fault of the seeds or the sweep.
func checkKinds(names []string) error {
	var kinds []string
	for _, c := range menu {
		kinds = append(kinds, c.kind())
	}
	kinds = append(kinds, sweptKinds...)
	slices.Sort(kinds)
	for _, name := range names {
		if !slices.Contains(kinds, name) {
			return fmt.Errorf("the seeds and the sweep have no fault %q; they have %s", name,
				strings.Join(slices.Compact(kinds), ", "))
		}
	}
	return nil
}

// draw returns the plan of a seed. It depends only on its arguments and on the profile.
//
// Of three seeds, one repeats a single kind of fault, as a flapping link or leader does. The others
// mix the kinds, one without restarts of instances and one with at least one. Every seed also has
// faults of requests, which take little time.
func (p profile) draw(seed uint64, o *Options) Plan {
	const requestFaults = 2
	r := virtual.Rand(seed, "application/faults")
	only := func(keeps func(c choice) bool) []choice {
		return slices.DeleteFunc(slices.Clone(menu), func(c choice) bool {
			return !p.allows(&c.Step, o) || !keeps(c)
		})
	}
	main, count := only(func(choice) bool { return true }), 2+r.IntN(5)
	switch repeatable := only(choice.isRepeatable); {
	case seed%3 == 0 && len(repeatable) > 0:
		main, count = []choice{weighted(r, repeatable, choice.chance)}, count+2
	case seed%3 == 1: // a restart would hide a client that hangs
		if calm := only(func(c choice) bool { return !c.restartsInstance() }); len(calm) > 0 {
			main = calm
		}
	}
	plan := Plan{Seed: seed}
	for range count {
		plan.Steps = p.addStep(r, plan.Steps, main, o)
	}
	if seed%3 == 2 { // most bugs of applications need one
		plan.Steps = p.addStep(r, plan.Steps, only(choice.restartsInstance), o)
	}
	for range requestFaults {
		plan.Steps = p.addStep(r, plan.Steps, only(choice.isQuick), o)
	}
	return plan
}

func (c choice) chance() int { return c.weight }

func (c choice) isRepeatable() bool {
	return c.Own != Outage && c.Own != BrokerStaysDown && c.Own != MorePartitions
}

func (c choice) restartsInstance() bool {
	return c.Own == KillInstance || c.Own == StopInstance || c.Own == RestartInstance
}

func (c choice) isQuick() bool {
	return c.Aimed.Kind == serve.FailRequest || c.Aimed.Kind == serve.LoseResponse
}

// addStep draws a request, and one of the choices if any is fair there.
func (p profile) addStep(r *rand.Rand, steps []Step, choices []choice, o *Options) []Step {
	var place Step
	if len(steps) > 0 && r.IntN(3) == 0 {
		place = p.drawSequel(r, &steps[len(steps)-1])
	} else {
		use := weighted(r, p, func(u apiUse) int { return u.weight })
		source := use.sources[r.IntN(len(use.sources))]
		place = Step{Source: source.Source, Number: 1 + int(r.Float64()*float64(source.requests))}
	}
	choices = slices.DeleteFunc(slices.Clone(choices), func(c choice) bool {
		return !p.isFairAt(place.API, c.Aimed.Kind)
	})
	if len(choices) == 0 {
		return steps
	}
	step := weighted(r, choices, choice.chance).Step
	step.Source, step.Number, step.IsSequel = place.Source, place.Number, place.IsSequel
	if step.isAimed() {
		step.Aimed = p.drawAimed(r, step.API, step.Aimed.Kind)
	}
	step.Fault.For = step.drawDuration(r, o)
	return append(steps, step)
}

// allows reports whether seeds may draw a kind of fault for this application.
func (p profile) allows(s *Step, o *Options) bool {
	hasGroup := p.uses(kmsg.JoinGroup, kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat,
		kmsg.StreamsGroupHeartbeat)
	switch {
	case slices.Contains(o.Without, s.kind()), s.needsApplication() && !o.RunsApplication:
		return false
	case s.Own == AddInstance: // without a group, two instances would read the same partitions
		return hasGroup
	case s.Own == MorePartitions: // Kafka Streams stops: its internal topics no longer fit
		return !slices.ContainsFunc(p, apiUse.isOfStreams) && (hasGroup || !p.uses(kmsg.Fetch))
	}
	return true
}

// recoveryAPIs are the requests with which a client finds its way back after a fault.
var recoveryAPIs = []kmsg.Key{
	kmsg.Metadata, kmsg.FindCoordinator, kmsg.InitProducerID, kmsg.JoinGroup, kmsg.SyncGroup,
	kmsg.OffsetFetch, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch,
}

// drawSequel draws the request of a fault that follows another one: the retry of that fault's
// request, or a request of the recovery.
func (p profile) drawSequel(r *rand.Rand, first *Step) Step {
	sequel := Step{Source: first.Source, Number: 1, IsSequel: true}
	recovery := slices.DeleteFunc(slices.Clone(p), func(u apiUse) bool {
		return !slices.Contains(recoveryAPIs, u.sources[0].API)
	})
	if len(recovery) > 0 && r.IntN(2) == 0 {
		sequel.Source = Source{API: recovery[r.IntN(len(recovery))].sources[0].API}
	}
	return sequel
}

// drawDuration draws from below to above the timeouts that an application may have.
func (s *Step) drawDuration(r *rand.Rand, o *Options) time.Duration {
	parts := []time.Duration{30, 10, 3, 2, 1, 1}
	part := parts[r.IntN(len(parts))]
	switch kind := s.kind(); {
	case s.Own != "" && !ownKinds[s.Own].hasDuration, kind == schedule.Reset.String():
		return 0
	case kind == Outage:
		return max(o.OutageFor, o.LongestFault)
	case kind == serve.ZombieClient, kind == PauseInstance, kind == AddInstance,
		kind == schedule.RollingRestart.String():
		part = min(part, 2) // the group, or the cluster, needs time to move on
	}
	return max((o.LongestFault / part).Round(time.Millisecond), time.Millisecond)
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
