package appfuzz

import (
	"slices"

	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// tour is the points of one run of a sweep. The run of an application visits many, one after the
// other. The run of a test visits one. A tour belongs to the simulation's loop.
type tour struct {
	queue    *pointQueue
	injector *injector
	mayTake  func() bool // the run is young enough for another point

	current *point   // nil after the last
	from    int      // the index of its first step in the injector's plan
	passed  []*point // whose faults have hit, and after which the application has recovered
}

// lead is the number of requests from the begin of a point's input to its fault, for Produce and
// Fetch.
const lead = 3

// visit arms the steps of a point.
func (t *tour) visit(p *point) {
	in, steps := t.injector, slices.Clone(p.steps)
	if first := &steps[0]; len(in.plan) > 0 {
		first.Number = in.activity.counts[first.Source] + 1
		if first.API == kmsg.Produce || first.API == kmsg.Fetch {
			first.Number += lead - 1
		}
	}
	t.current, t.from = p, len(in.plan)
	in.arm(steps)
}

// stepsWith returns the current point's first steps for whose index a condition holds.
func (t *tour) stepsWith(holds func(index int) bool) []Step {
	n := 0
	for n < len(t.current.steps) && holds(t.from+n) {
		n++
	}
	return t.current.steps[:n]
}

// leave tells the queue that the application has passed the current point.
func (t *tour) leave() {
	if p := t.current; p != nil {
		hit := t.stepsWith(t.injector.hasHit)
		if len(hit) > 0 {
			t.passed = append(t.passed, p)
		}
		t.queue.finish(p, len(hit) == len(p.steps), t.injector.reaction)
		t.current, t.injector.pending = nil, nil
	}
}

// next leaves the current point, and reports whether another one follows.
func (t *tour) next(hasExited bool) bool {
	if p := t.current; hasExited && p != nil && p.opens == nil {
		t.injector.reaction.activity = newActivity()
	}
	if t.leave(); t.mayTake() {
		if p := t.queue.takeInRun(); p != nil {
			t.visit(p)
		}
	}
	return t.current != nil
}

// blame makes a failed run that of its latest point whose fault has hit.
func (t *tour) blame(r *run) {
	r.injected, r.earlier = nil, t.passed
	if p := t.current; p != nil {
		hit := t.stepsWith(t.injector.hasEffect)
		if t.current = nil; len(hit) > 0 {
			r.point, r.injected = p, hit
		}
		if len(hit) == 0 && len(t.passed) > 0 {
			t.queue.putBack(p)
		} else {
			t.queue.finish(p, len(hit) == len(p.steps), nil)
		}
	}
	if n := len(t.passed); r.point == nil && n > 0 {
		r.point, r.injected, r.earlier = t.passed[n-1], t.passed[n-1].steps, t.passed[:n-1]
	}
}

// Faults is the state of a run's faults.
type Faults struct {
	Begun int
	// Changes grows when a fault begins or hits, and when an awaited heartbeat comes.
	Changes int
	// IsArmed: a fault of a point or a regression file waits for its request.
	IsArmed bool
	// IsNearProduce: such a fault is due at one of the next Produce requests.
	IsNearProduce bool
	// AwaitsHeartbeat: such a fault has hit a member or its coordinator, and no heartbeat has
	// followed. A member works on until that heartbeat fails, or until its session expires.
	AwaitsHeartbeat bool
	// IsPrompt: no fault so far has left a client without a response, or a broker away for long.
	IsPrompt bool
	// IsBrief: the current point or the file has at most two faults, after the start. Each hits one
	// request, or moves leaders.
	IsBrief bool
	Point   string // the current one; may be empty
}

// Faults must be called on the simulation's loop.
func (t Trial) Faults() Faults {
	in := t.injector
	f := Faults{
		Begun: len(in.injected), Changes: in.changes, IsArmed: in.isAwaited && in.isArmed(),
		AwaitsHeartbeat: in.isAwaited && in.heartbeatOf != nil,
		IsPrompt:        !slices.ContainsFunc(in.injected, Step.isSilent),
	}
	f.IsNearProduce = in.isAwaited && slices.ContainsFunc(in.pending, func(s Step) bool {
		return s.API == kmsg.Produce && !s.IsSequel && in.activity.counts[s.Source]+lead >= s.Number
	})
	steps := in.plan
	if t.tour != nil && t.tour.current != nil {
		steps, f.Point = t.tour.current.steps, t.tour.current.String()
	}
	lasts := func(s Step) bool {
		return s.Own != MoveLeaders && (!s.isOfRequests() || s.Aimed.Count != 0)
	}
	f.IsBrief = len(steps) > 0 && len(steps) <= 2 && !slices.ContainsFunc(steps, lasts) &&
		slices.Contains(workAPIs, steps[0].API)
	return f
}

// IsSweep reports whether the run visits points until NextPoint reports false.
func (t Trial) IsSweep() bool { return t.tour != nil }

// NextPoint says that the application has recovered from the current point, and arms another one.
// It must be called on the simulation's loop. The requests after an exit are those of any restart,
// and so add no points.
func (t Trial) NextPoint(hasExited bool) bool { return t.tour != nil && t.tour.next(hasExited) }

// isSilent reports whether a client may have to wait for a timeout because of the fault.
func (s Step) isSilent() bool {
	if s.kind() == serve.DelayRequest {
		return s.aimAt(sender).Delay > serve.Duration(delayedBy)
	}
	if s.kind() == schedule.Kill.String() { // its connections close
		return s.Fault.For > downFor
	}
	return !s.isOfRequests() && s.kind() != serve.CutClient && s.Own != MoveLeaders &&
		s.Own != RestartInstance
}
