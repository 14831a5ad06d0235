// Package fault strikes a running cluster and its clients with what a schedule names, and ends it again. It knows what
// each fault has to do with, and keeps a run's losses within what its promises survive.
package fault

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/checkers/repair"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// Chaos strikes with the faults of a schedule, and knows what each of them changed: a fault that
// changed nothing proves nothing.
type Chaos struct {
	check.Reporter
	world   *virtual.World
	plan    *schedule.Schedule
	cluster *cluster.Cluster
	clients *client.Clients
	checks  *judge.Ledger
	health  Health
	witness Witness
	trace   func(e trace.Entry)
	end     func(s *Strike, d time.Duration) // see Setting

	claims     map[string]*Strike        // which fault has a process, a disk or a setting of a link
	cuts       map[direction]int         // how many faults cut a direction of a link
	Armed      [event.NumKinds][]*ambush // faults that wait for an event, by its kind
	Active     []*Strike                 // in the order they began
	Ended      int                       // of those
	series     map[string]*series        // of faults that follow each other
	struck     string                    // the host that the latest fault struck
	Healing    bool                      // no fault begins any more
	budget     budget
	operator   *client.Operator // nil until there is something to do for it
	procedure  *procedure       // the one under way; nil: none
	rebalancer *rebalancer      // nil until the first Rebalance
	Drawn      [schedule.NumKinds]int
	Effects    [schedule.NumKinds]int

	messages messages

	harms       *harm.Record
	repairs     *repair.Checker
	corruptions []*corruption          // the bytes of each harm.Corrupt
	versions    map[[2]string][][]byte // the contents that files have had, by node and name

	Backups       []*Backup      // in the order they began
	BackupChecker *check.Backups // nil: backups and the standby are not checked

	Standby *Standby // nil until it begins
	// SiteOf returns the nodes of the standby of a fault; nil: such a fault does nothing.
	SiteOf func(*schedule.Fault) []*config.Config
}

// series is the faults of one name: only one at a time waits for its event.
type series struct {
	armed bool
	queue []*schedule.Fault
}

func New(s Setting) *Chaos {
	c := &Chaos{
		Reporter: s.Reporter, world: s.World, plan: s.Schedule, cluster: s.Cluster, clients: s.Clients, health: s.Health, witness: s.Witness, trace: s.Trace, end: s.End,
		claims: map[string]*Strike{}, cuts: map[direction]int{}, series: map[string]*series{},
		versions: map[[2]string][][]byte{}, harms: harm.Of(s.Cluster),
	}
	c.checks = s.Clients.Checks().To(func(v judge.Violation) { c.Report(v) })
	c.repairs = &repair.Checker{
		Ledger: c.checks, Cluster: c.cluster, Harms: c.harms, Options: &c.plan.Options,
		IsHealed: func() bool { return c.Healing },
	}
	if c.end == nil {
		c.end = func(s *Strike, d time.Duration) { c.world.After(d, func() { c.onTimeUp(s) }) }
	}
	c.messages.onSent = s.Sent
	c.intercept()
	c.budget = newBudget(s.Cluster, &s.Schedule.Options)
	return c
}

// Lasts reports whether a fault is under way that is such a one.
func (c *Chaos) Lasts(is func(k *Strike) bool) bool {
	return slices.ContainsFunc(c.Active, func(k *Strike) bool { return (!k.Ended || k.echoes(c.world.Now())) && is(k) })
}

// Arm arms all faults; times count from now.
func (c *Chaos) Arm(faults []schedule.Fault) {
	for i := range faults {
		f := &faults[i]
		c.Drawn[f.Kind]++
		c.world.After(f.At, func() { c.onDue(f) })
		if f.Kind == schedule.DamagedFile {
			c.keepVersions(f.At)
			c.keepHistory(f)
		}
		if f.Every > 0 {
			c.world.After(f.At+f.Every, func() { c.onRound(f, 2) })
		}
	}
}

// onRound repeats a fault. Each round has its own label, and so its own randomness, and its own
// series.
func (c *Chaos) onRound(first *schedule.Fault, round int) {
	f := *first
	if f.At += time.Duration(round-1) * f.Every; c.Healing || f.At >= c.plan.Options.For {
		return
	}
	suffix := ".round" + strconv.Itoa(round)
	if f.Label += suffix; f.Series != "" {
		f.Series += suffix
	}
	c.Order(&f)
	c.world.After(f.Every, func() { c.onRound(first, round+1) })
}

// Order has a fault of an operator's, or of a plan that is played by hand, strike now.
func (c *Chaos) Order(f *schedule.Fault) {
	c.Drawn[f.Kind]++
	c.onDue(f)
}

// onDue begins a fault, or begins to wait for the event that it is to follow.
func (c *Chaos) onDue(f *schedule.Fault) {
	if c.Healing || !c.isNext(f) {
		return
	}
	if f.On == "" {
		c.strike(f, c.Resolve(schedule.ParsePlace(f.Target)))
		return
	}
	c.awaitTrigger(f)
}

// isNext reports whether it is a fault's turn in its series; else it is put off until it is.
func (c *Chaos) isNext(f *schedule.Fault) bool {
	if f.Series == "" {
		return true
	}
	q := c.series[f.Series]
	if q == nil {
		q = &series{}
		c.series[f.Series] = q
	}
	if q.armed {
		q.queue = append(q.queue, f)
		return false
	}
	q.armed = true
	return true
}

// goOn has the next of a fault's series wait for its event.
func (c *Chaos) goOn(f *schedule.Fault) {
	q := c.series[f.Series]
	if q == nil {
		return
	}
	if q.armed = false; len(q.queue) > 0 {
		next := q.queue[0]
		q.queue = q.queue[1:]
		c.onDue(next)
	}
}

// Begin strikes at a host; empty if there is none that the fault means.
func (c *Chaos) Begin(f *schedule.Fault, target string) *Strike {
	s := &Strike{Fault: f, target: target, Began: c.world.Now(), undo: func() {}, did: func() bool { return false }}
	if f.Kind.HasPeer() {
		s.peer = c.Resolve(schedule.ParsePlace(f.Peer))
	}
	c.tell(f, "begins", target)
	n, needsNode := c.cluster.ByName(target), f.Kind.Row().On == schedule.Nodes || f.Kind.Row().On == schedule.Brokers
	if f.Kind.IsOperators() || target != "" && (n != nil || !needsNode) {
		blows[f.Kind].begin(c, s, n)
	} else if f.Kind == schedule.Kill && c.plan.Options.IsMember(target) {
		c.killMember(s)
	}
	if target != "" && !f.Kind.IsOperators() && !f.Kind.Has(schedule.FailsStore) {
		c.struck = target
	}
	c.Active = append(c.Active, s)
	if f.Kind == schedule.Reset || f.Kind == schedule.LoseMessage {
		c.End(s)
	} else if !f.Permanent && (f.Until == "" || f.For > 0) {
		c.end(s, f.For)
	}
	if f.Until != "" && !s.Ended {
		c.awaitEnd(s)
	}
	c.goOn(f)
	return s
}

// onTimeUp ends a fault, unless its request still awaits a response.
func (c *Chaos) onTimeUp(s *Strike) {
	if s.isTimeUp = true; !s.awaitsResponse {
		c.End(s)
	}
}

// End undoes a fault, once.
func (c *Chaos) End(s *Strike) {
	if s.Ended {
		return
	}
	s.Ended, s.EndedAt = true, c.world.Now()
	c.Ended++
	note := "ends without effect"
	if s.did() {
		note = "ends"
		c.Effects[s.Fault.Kind]++
	}
	c.tell(s.Fault, note, "")
	for _, name := range s.Claims {
		delete(c.claims, name)
	}
	s.undo()
}

// Heal ends all faults; none begins after it. Nodes with a permanent fault do not return.
func (c *Chaos) Heal() {
	c.Healing = true
	c.Armed, c.messages.traps = [event.NumKinds][]*ambush{}, nil
	c.retireNodes()
	for _, s := range c.Active {
		c.End(s)
	}
	for _, n := range c.cluster.Machines {
		n.Loop.Resume()
		n.Loop.SetWallClock(0)
		for _, d := range n.Disks() {
			d.Thaw()
			d.SetSlow(1)
		}
		n.Repair()
		if !n.Up() || n.IsOffline() { // one that shuts down comes back when it is done
			n.Restart()
		} else if slices.ContainsFunc(n.Disks(), (*simdisk.Disk).HasFailedWrite) {
			c.restartOnLateFailure(n, n.Incarnation)
		}
	}
	c.cluster.Net.HealAll()
}

// claim takes something for a fault, unless another one has it.
func (c *Chaos) claim(s *Strike, name string) bool {
	if s.Held = c.claims[name]; s.Held != nil {
		return false
	}
	c.claims[name] = s
	s.Claims = append(s.Claims, name)
	return true
}

// rand is the luck of a fault: its own, whatever else is in the schedule.
func (c *Chaos) rand(f *schedule.Fault) *rand.Rand {
	return c.world.Stream(c.plan.Seed, "luck/"+f.Label)
}

// repeat calls step every so often until the strike ends, the first time now.
func (c *Chaos) repeat(s *Strike, every time.Duration, step func()) {
	if s.Ended {
		return
	}
	step()
	c.world.After(max(every, time.Millisecond), func() { c.repeat(s, every, step) })
}
