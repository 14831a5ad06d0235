package run

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Live is a run whose clients are outside of the simulation, and decide what happens while it goes
// on. It records all of that: Recording is a schedule that has the same run again, without them.
//
// All times count from when the cluster had formed. One goroutine at a time may use a Live.
type Live struct {
	r      *run
	faults []*schedule.Fault // of the schedule, and those that were ordered
	taken  []schedule.Input
	size   int  // bytes of frames in taken
	most   int  // of size
	open   bool // no event has run since the last input: another one may join it
	ended  bool
}

// LiveOptions is what a live run needs beside its schedule.
type LiveOptions struct {
	RunOptions
	Listener client.Listener // hears what live clients are answered
	// MostRecorded is how many bytes of requests are kept for the recording. A run that goes on
	// after that is recorded up to there. 0: 64 MiB.
	MostRecorded int
}

const mostRecorded = 64 << 20

// NewLive has a schedule's cluster form, as fast as that can be simulated, and its simulated
// clients begin, if it has any. Then time stands still until Advance.
func NewLive(s *schedule.Schedule, o LiveOptions) (*Live, error) {
	if !s.Options.Live.On() {
		return nil, errors.New("the schedule has no live line")
	}
	s = s.Clone()
	s.Options.Settle, s.Expected = 0, schedule.Expected{}
	if slices.ContainsFunc(s.Options.Groups, func(g schedule.GroupOptions) bool { return g.Deaths > 0 }) {
		s.Options.Live.Planned = s.Options.Planned() // the recording's duration will differ
	}
	l := &Live{r: &run{schedule: s, options: o.RunOptions, result: &Result{Schedule: s}}, most: o.MostRecorded}
	if l.most == 0 {
		l.most = mostRecorded
	}
	if err := s.Check(); err != nil {
		return nil, err
	}
	r := l.r
	r.initWorld()
	r.guard(func() {
		if !r.build() {
			return
		}
		r.clients.Live.Listen(o.Listener)
		r.startAll()
		if r.form() {
			r.begin()
			r.tape.acted = r.world.Now() // what is due at 0 s precedes all inputs, as in a replay
			l.faults = slices.Clone(r.tape.faults)
			l.taken = slices.Clone(r.tape.inputs)
		}
	})
	return l, l.failure()
}

// failure is why the run cannot go on; nil if it can.
func (l *Live) failure() error {
	switch r := l.r.result; {
	case r.Bug != "" && r.Stack == "":
		return errors.New(r.Bug) // such as a property that no broker takes
	case r.Bug != "":
		return fmt.Errorf("the simulator failed: %s\n%s", r.Bug, r.Stack)
	case len(r.Violations) > 0:
		return &r.Violations[0]
	case r.Interrupted:
		return errors.New("interrupted")
	case l.ended:
		return errors.New("the run has ended")
	}
	return nil
}

// Now is how far the run has come.
func (l *Live) Now() time.Duration { return l.r.world.Now().Sub(l.r.tape.began) }

// UnixMilli is what right wall clocks say.
func (l *Live) UnixMilli() int64 { return l.r.clients.Live.UnixMilli() }

// Next is when something happens next; never if nothing does.
func (l *Live) Next() time.Duration {
	at, planned := l.r.tape.next()
	if due, ok := l.r.world.NextAt(); ok && (!planned || due < at) {
		at, planned = due, true
	}
	if !planned {
		return 1<<63 - 1
	}
	return at.Sub(l.r.tape.began)
}

// AwaitedUntil is how far the run should go on at once, because live clients wait for answers that
// depend on the cluster alone; 0 if there are none.
func (l *Live) AwaitedUntil() time.Duration {
	return max(l.r.clients.Live.AwaitedUntil().Sub(l.r.tape.began), 0)
}

// Advance has all happen that is due up to a time. One that has passed means nothing.
func (l *Live) Advance(to time.Duration) error {
	if asked := l.r.options.Interrupted; asked != nil && asked() {
		l.r.result.Interrupted = true
	}
	if err := l.failure(); err != nil || to <= l.Now() {
		return err
	}
	l.open = false
	l.r.guard(func() { l.r.tape.playTo(l.r.tape.began.Add(to)) })
	return l.failure()
}

// anew moves the clock on by as little as it takes to an instant at which nothing from outside has
// taken effect. There an order does not depend on how others of its instant are told apart.
func (l *Live) anew() error {
	for l.r.tape.acted == l.r.world.Now() {
		if err := l.Advance(l.Now() + 1); err != nil {
			return err
		}
	}
	return l.failure()
}

// Take has an input take effect now; its At means nothing.
func (l *Live) Take(in schedule.Input) error {
	if !l.open {
		if err := l.anew(); err != nil {
			return err
		}
	}
	l.open = true
	in.At = l.Now()
	in.HideSecrets()
	l.r.tape.acted = l.r.world.Now()
	l.r.guard(func() { l.r.tape.take(&in) })
	if l.size += len(in.Frame); l.size <= l.most {
		l.taken = append(l.taken, in)
	}
	return l.failure()
}

// Strike has a fault begin now; its At means nothing, and its label is made if it has none. It ends
// after its For, or with End.
func (l *Live) Strike(f schedule.Fault) (*fault.Strike, error) {
	if f.Label == "" {
		f.Label = l.freeLabel(f.Kind)
	}
	if slices.ContainsFunc(l.faults, func(k *schedule.Fault) bool { return k.Label == f.Label }) {
		return nil, fmt.Errorf("a fault with the label %s exists already", f.Label)
	}
	if err := l.anew(); err != nil {
		return nil, err
	}
	f.At = l.Now()
	if err := f.Check(&l.r.schedule.Options); err != nil {
		return nil, err
	}
	l.faults = append(l.faults, &f)
	l.r.tape.acted = l.r.world.Now()
	l.r.tape.begin(&f)
	if err := l.Advance(l.Now() + 1); err != nil {
		return nil, err
	}
	return l.find(f.Label), nil
}

func (l *Live) freeLabel(k schedule.Kind) string {
	for n := 0; ; n++ {
		label := fmt.Sprintf("%s/%d", k, n)
		if !slices.ContainsFunc(l.faults, func(f *schedule.Fault) bool { return f.Label == label }) {
			return label
		}
	}
}

// Resolve names the host that a place such as leader:orders/0 means now; empty if there is none.
func (l *Live) Resolve(place string) string { return l.r.chaos.Resolve(schedule.ParsePlace(place)) }

// Lasting are the faults that have begun and are not over.
func (l *Live) Lasting() (all []*fault.Strike) {
	for _, e := range l.r.tape.ends {
		if !e.strike.Ended {
			all = append(all, e.strike)
		}
	}
	return all
}

func (l *Live) find(label string) *fault.Strike {
	all := l.r.chaos.Active
	if i := slices.IndexFunc(all, func(s *fault.Strike) bool { return s.Fault.Label == label }); i >= 0 {
		return all[i]
	}
	return nil
}

// End ends a fault before its time.
func (l *Live) End(s *fault.Strike) error {
	if err := l.anew(); err != nil || s.Ended {
		return err
	}
	t := l.r.tape
	t.ends = slices.DeleteFunc(t.ends, func(e ending) bool { return e.strike == s })
	t.acted = l.r.world.Now()
	s.Fault.Ended = t.acted.Sub(s.Began)
	t.end(s)
	return l.Advance(l.Now() + 1)
}

// Cluster is for callers that look into it. They must not change anything.
func (l *Live) Cluster() *cluster.Cluster { return l.r.cluster }

// Idle are the kinds of the faults that have changed nothing so far: the cluster did not have what
// they strike, or they would have taken more than its promises survive.
func (l *Live) Idle() (kinds []schedule.Kind) {
	for k, drawn := range l.r.chaos.Drawn {
		if drawn > 0 && l.r.chaos.Effects[k] == 0 {
			kinds = append(kinds, schedule.Kind(k))
		}
	}
	return kinds
}

// Ledger is what live clients were told of their records.
func (l *Live) Ledger() *client.Ledger { return &l.r.clients.Live.Ledger }

// Recording is the run so far as a schedule. Its digest is that of a replay, if all was recorded.
func (l *Live) Recording() *schedule.Schedule {
	_ = l.anew() // what came last has its effect; a run that cannot go on is recorded as it is
	s := l.r.schedule.Clone()
	s.Build, s.Options.For = schedule.Build(), l.Now()
	s.Inputs = slices.Clone(l.taken)
	s.Faults = nil
	for _, f := range l.faults {
		s.Faults = append(s.Faults, *f)
	}
	if l.size <= l.most {
		s.Expected = l.r.outcome()
		return s
	}
	s.Options.For = s.Inputs[len(s.Inputs)-1].At
	s.DropLateFaults()
	return s
}

// Close frees the memory of the run. The caller must not use it any more.
func (l *Live) Close() {
	if !l.ended {
		l.ended = true
		l.r.cluster.Release()
	}
}

// outcome is what the schedule's last lines say of a run that ends now.
func (r *run) outcome() schedule.Expected {
	told := *r.result
	told.Digest, told.Unchecked = r.world.Digest(), r.judge.ledger.Gaps()
	return told.Expected()
}
