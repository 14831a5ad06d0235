package run

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/schedule"
)

// tape plays what comes into a run from outside: the inputs of live clients, and the faults.
//
// Each thing has an instant. It takes effect when all has run that was due by then, and before
// anything later. Of several at one instant faults end first, then others begin, then inputs are
// taken, each in their order. That decides the whole run, whether live clients play it now or the
// file that was recorded.
type tape struct {
	run    *run
	began  scheduler.Instant // the main phase; all times of a schedule count from here
	faults []*schedule.Fault // that are still to begin, by time
	inputs []schedule.Input  // that are still to come, by time
	ends   []ending          // by time
	acted  scheduler.Instant // when something last took effect
}

// ending is when a fault that struck is over.
type ending struct {
	at     scheduler.Instant
	strike *fault.Strike
}

// load begins the main phase with what the schedule has.
func (t *tape) load() {
	s := t.run.schedule
	t.began = t.run.world.Now()
	t.acted = -1
	for i := range s.Faults {
		t.faults = append(t.faults, &s.Faults[i])
	}
	slices.SortStableFunc(t.faults, func(a, b *schedule.Fault) int { return int(a.At - b.At) })
	t.inputs = s.Inputs
}

// play plays the main phase up to some time, with a look now and then at whether the user has had
// enough.
func (t *tape) play(d time.Duration) bool {
	end := t.began.Add(d)
	for now := t.run.world.Now(); now < end; now = t.run.world.Now() {
		if t.run.options.Interrupted != nil && t.run.options.Interrupted() {
			t.run.result.Interrupted = true
			return false
		}
		t.playTo(min(now.Add(slice), end))
		t.run.measure(false)
	}
	return true
}

// playTo runs all that is due up to and including an instant.
func (t *tape) playTo(end scheduler.Instant) {
	w := t.run.world
	for {
		stop, planned := t.next()
		planned = planned && stop <= end
		if !planned {
			stop = end
		}
		if at, ok := w.NextAt(); ok && at <= stop {
			w.Step()
			continue
		}
		w.RunUntil(stop) // nothing is due: the clock moves
		if !planned {
			return
		}
		t.act(stop)
	}
}

// next is when something is to come from outside.
func (t *tape) next() (at scheduler.Instant, ok bool) {
	earliest := func(candidate scheduler.Instant) {
		if !ok || candidate < at {
			at, ok = candidate, true
		}
	}
	if len(t.ends) > 0 {
		earliest(t.ends[0].at)
	}
	if len(t.faults) > 0 {
		earliest(t.began.Add(t.faults[0].At))
	}
	if len(t.inputs) > 0 {
		earliest(t.began.Add(t.inputs[0].At))
	}
	return at, ok
}

// act has all take effect that is to come at an instant.
func (t *tape) act(now scheduler.Instant) {
	t.acted = now
	for len(t.ends) > 0 && t.ends[0].at <= now {
		s := t.ends[0].strike
		t.ends = t.ends[1:]
		t.end(s)
	}
	for len(t.faults) > 0 && t.began.Add(t.faults[0].At) <= now {
		t.begin(t.faults[0])
		t.faults = t.faults[1:]
	}
	for len(t.inputs) > 0 && t.began.Add(t.inputs[0].At) <= now {
		t.take(&t.inputs[0])
		t.inputs = t.inputs[1:]
	}
}

func (t *tape) end(s *fault.Strike) { t.run.world.After(0, func() { t.run.chaos.End(s) }) }

func (t *tape) begin(f *schedule.Fault) { t.run.world.After(0, func() { t.run.chaos.Order(f) }) }

func (t *tape) take(in *schedule.Input) {
	t.announce(in)
	if in.Kind == schedule.Jump {
		t.run.world.After(0, func() {
			t.run.world.JumpWallClocks(in.By)
			t.run.Note(-1, "clocks-jumped", "by "+in.By.String())
		})
		return
	}
	if in.Kind == schedule.ClientFault {
		kind := "client-fault"
		if in.Ends {
			kind = "client-fault-over"
		}
		t.run.world.After(0, func() { t.run.Note(-1, kind, in.Text) })
		return
	}
	t.run.clients.Live.Take(in)
}

// endLater implements fault.Setting.End. A fault that an operator ended early ends so again.
func (t *tape) endLater(s *fault.Strike, d time.Duration) {
	if s.Fault.Ended > 0 {
		d = s.Fault.Ended
	}
	e := ending{t.run.world.Now().Add(d), s}
	at, _ := slices.BinarySearchFunc(t.ends, e, func(a, b ending) int {
		if a.at <= b.at { // those of one instant end in the order in which they began
			return -1
		}
		return 1
	})
	t.ends = slices.Insert(t.ends, at, e)
}
