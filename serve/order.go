package serve

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Fault is an order for a fault, or a fault that was ordered.
type Fault struct {
	Label string `json:"label,omitempty"`     // names it; drawn if it is empty
	Kind  string `json:"kind" values:"kinds"` // as `lockstep faults` lists them
	// Target is what it strikes: n1, clients, controller, leader:orders/0, follower:orders/0.
	Target string `json:"target,omitempty"`
	Peer   string `json:"peer,omitempty"`
	Size   int64  `json:"size,omitempty"`
	// For is how long it lasts. 0: until it is healed; what an operator does, and what happens several
	// times, takes a minute.
	For Duration `json:"for,omitempty"`

	// The other fields are for ClientKinds.

	// Client is a client id, where a final * matches any rest. For requests, empty means all.
	Client string `json:"client,omitempty"`
	API    string `json:"api,omitempty"`   // of the requests, such as Produce
	Topic  string `json:"topic,omitempty"` // that the requests name; empty: any
	// Count is how many requests it hits. 0: one, or all for count-requests; -1: all.
	Count   int      `json:"count,omitempty"`
	Error   string   `json:"error,omitempty"`   // of fail-request: a name or a code
	Applied bool     `json:"applied,omitempty"` // the broker handles a failed request
	Delay   Duration `json:"delay,omitempty"`   // of delay-request and throttle-request
	Hits    int      `json:"hits,omitempty"`    // requests so far; only in results
}

// ErrNoEffect says that a fault found nothing to strike.
var ErrNoEffect = errors.New("nothing changed")

const (
	untilHealed = 365 * 24 * time.Hour
	ofOperator  = time.Minute
)

// Kinds of faults that are special to whoever orders one.
var (
	// forOthers need a cluster that was made for them.
	forOthers = []schedule.Kind{schedule.DiskStaysFull, schedule.UpgradeCluster}
	// sized change nothing with a size of 0.
	sized = []schedule.Kind{
		schedule.Delay, schedule.SlowLink, schedule.SlowDisk, schedule.ClockOffset, schedule.ClockDrift,
		schedule.ClockJump, schedule.AddPartitions, schedule.StoreSlow, schedule.StoreTrickles,
		schedule.DropLargeFrames, schedule.LossyLink, schedule.DelayedLink,
	}
	// repeated do the same thing several times while they last.
	repeated = []schedule.Kind{
		schedule.RollingRestart, schedule.RestartStorm, schedule.ClockJump, schedule.FewFiles,
	}
)

// Strike has a fault begin, and returns it with its label, and with the host that its target meant.
func (s *Server) Strike(f Fault) (Fault, error) {
	if f.IsOfClient() {
		err := s.Do(func(*run.Live) (err error) {
			f, err = s.beginClientFault(f, false)
			return err
		})
		return f, err
	}
	plan, err := f.plan()
	if err != nil {
		return f, err
	}
	err = s.Do(func(l *run.Live) error {
		k, err := l.Strike(plan)
		if err != nil {
			return err
		}
		f = faultOf(k)
		if why := whyIdle(l, k); why != "" {
			_ = l.End(k)
			return fmt.Errorf("%w: %s", ErrNoEffect, why)
		}
		return nil
	})
	return f, err
}

// plan is the fault as a schedule has it.
func (f *Fault) plan() (plan schedule.Fault, err error) {
	kind, err := schedule.ParseKind(f.Kind)
	if err == nil {
		err = f.checkFields()
	}
	switch {
	case err != nil:
		return plan, err
	case slices.Contains(forOthers, kind):
		return plan, fmt.Errorf("%s needs a cluster that was made for it", kind)
	case kind.TakesMessage():
		return plan, fmt.Errorf("%s waits for a message, so only a schedule can have it", kind)
	case f.Size == 0 && slices.Contains(sized, kind):
		return plan, fmt.Errorf("%s needs a size: %s", kind, kind.Row().Size)
	case f.For < 0:
		return plan, fmt.Errorf("a fault cannot last for %s", f.For)
	}
	plan = schedule.Fault{
		Label: f.Label, Kind: kind, Target: f.Target, Peer: f.Peer, Size: f.Size, For: time.Duration(f.For),
	}
	if kind.Row().On == schedule.Cluster && plan.Target == "" {
		plan.Target = schedule.RoleController // means nothing
	}
	if kind.Has(schedule.FailsStore) && plan.Target == "" {
		plan.Target = schedule.AllBrokers
	}
	switch {
	case plan.For > 0:
	case kind.IsOperators() || slices.Contains(repeated, kind):
		plan.For = ofOperator
	default:
		plan.For = untilHealed
	}
	return plan, nil
}

// whyIdle says why a fault that has just begun changed nothing; empty if it did, or may still.
func whyIdle(l *run.Live, k *fault.Strike) string {
	kind := k.Fault.Kind
	name := kind.String()
	if target := faultOf(k).Target; target != "" {
		name += " of " + target
	}
	if err := checkExists(l, k.Fault.Target); err != nil {
		return err.Error()
	}
	n := l.Cluster().ByName(k.Target())
	switch isIdle := len(k.Claims) == 0 && kind != schedule.Reset; {
	case kind.NeedsTier() && l.Cluster().Bucket == nil:
		return fmt.Sprintf("%s needs tiered storage: set %s=true", kind, config.KeyTieredStorage)
	case k.Refused && n != nil && n.IsController():
		return fmt.Sprintf("%s: it is a controller, and the quorum would not survive that", name)
	case k.Refused:
		return name + ": the topics' guarantees would not survive that"
	case k.Held != nil && (isIdle || !kind.IsOperators()):
		return fmt.Sprintf("%s: the fault %s is already active there; heal it first", name, k.Held.Fault.Label)
	case !isIdle:
		return ""
	case k.Target() == "":
		return fmt.Sprintf("%s: there is no such node now", name)
	case n != nil && !n.Up():
		return name + ", which is down"
	}
	return fmt.Sprintf("%s (%s)", name, kind.Row().Does)
}

// checkExists finds a place of a partition that is not there.
func checkExists(l *run.Live, place string) error {
	p := schedule.ParsePlace(place).Partition
	img := l.Cluster().NewestImage()
	switch {
	case p.Topic == "" || img != nil && img.Partition(p) != nil:
		return nil
	case img == nil || l.Cluster().Controller() == nil:
		return fmt.Errorf("no controller is elected, so %s cannot be resolved", place)
	case img.Topic(p.Topic) == nil:
		return fmt.Errorf("there is no topic %s", p.Topic)
	}
	return fmt.Errorf("there is no partition %s/%d", p.Topic, p.Index)
}

// faultOf names the hosts that the fault's places meant when it began.
func faultOf(k *fault.Strike) Fault {
	f := Fault{Label: k.Fault.Label, Kind: k.Fault.Kind.String(), Target: k.Fault.Target, Size: k.Fault.Size}
	switch kind := k.Fault.Kind; {
	case kind.Row().On == schedule.Cluster:
		f.Target = ""
	case k.Target() != "" && !kind.IsOperators():
		f.Target = k.Target()
	}
	if f.Peer = k.Peer(); k.Fault.For != untilHealed {
		f.For = Duration(k.Fault.For)
	}
	return f
}

// Heal ends the faults with a label, or all that a host or a client id is in; all there are if what is empty. What
// was killed starts again. It returns the faults that are over.
func (s *Server) Heal(what string) (healed []Fault, err error) {
	healed = []Fault{}
	err = s.Do(func(l *run.Live) error {
		if what == "" && s.observer != nil {
			s.observer.OnHealAll()
		}
		healed = append(healed, s.endClientFaults(func(f *clientFault) bool {
			return what == "" || what == f.Label || what == f.Client
		})...)
		host := what
		if schedule.ParsePlace(what).Role != "" && len(healed) == 0 {
			if host, err = hostAt(l, what); err != nil {
				return err
			}
		}
		for _, k := range l.Lasting() {
			f := faultOf(k)
			if what != "" && !slices.Contains([]string{f.Label, f.Target, f.Peer}, host) && !hasProcess(k, host) {
				continue
			}
			if err := l.End(k); err != nil {
				return err
			}
			healed = append(healed, f)
		}
		if len(healed) == 0 && what != "" {
			return fmt.Errorf("%w: no active fault has the label or target %s", ErrNoEffect, host)
		}
		return nil
	})
	return healed, err
}

// hostAt is the host that a place such as n1 or leader:orders/0 means now.
func hostAt(l *run.Live, place string) (string, error) {
	if err := checkExists(l, place); err != nil {
		return "", err
	}
	host := l.Resolve(place)
	if host == "" {
		return "", fmt.Errorf("no node is %s now", place)
	}
	return host, nil
}

// hasProcess reports whether a fault has ended a node's process, or has it stand still.
func hasProcess(k *fault.Strike, node string) bool {
	return slices.ContainsFunc([]string{"process ", "pause ", "shutdown "}, func(of string) bool {
		return slices.Contains(k.Claims, of+node)
	})
}

// Restart ends a broker's process, unless it is down already, and has it start at once. Other
// faults of the broker last.
func (s *Server) Restart(node string) error {
	return s.Do(func(l *run.Live) error {
		host, err := hostAt(l, node)
		if err != nil {
			return err
		}
		n := l.Cluster().ByName(host)
		if n == nil {
			return noNode(l, node)
		}
		isDown := !n.Up()
		for _, k := range l.Lasting() {
			if hasProcess(k, host) {
				if err := l.End(k); err != nil {
					return err
				}
			}
		}
		if isDown {
			return nil
		}
		k, err := l.Strike(schedule.Fault{Kind: schedule.Kill, Target: host, For: untilHealed})
		if err != nil {
			return err
		}
		return l.End(k)
	})
}

// noNode is the error of a name that no node has.
func noNode(l *run.Live, name string) error {
	var names []string
	for _, n := range l.Cluster().Machines {
		names = append(names, n.Name)
	}
	return fmt.Errorf("there is no node %q; there are %s", name, strings.Join(names, ", "))
}

// Jump moves the wall clocks of all brokers, for what hangs on the time of day: retention, and what
// expires after days. Timeouts do not notice.
func (s *Server) Jump(d time.Duration) error {
	return s.Do(func(l *run.Live) error { return l.Take(schedule.Input{Kind: schedule.Jump, By: d}) })
}

// SetSpeed changes how fast time passes.
func (s *Server) SetSpeed(speed Speed) error {
	return s.Do(func(l *run.Live) error {
		s.pace.set(speed, l.Now())
		return nil
	})
}

// MoveLeader has another broker lead a partition, "orders/0", and returns when it does.
func (s *Server) MoveLeader(ctx context.Context, partition string) error {
	p, all, err := parsePartition(partition)
	if err == nil && all {
		err = fmt.Errorf("%q is not a partition such as orders/0", partition)
	}
	if err != nil {
		return err
	}
	var before *cluster.Node
	if err := s.Do(func(l *run.Live) error {
		before = l.Cluster().Leader(p)
		return nil
	}); err != nil {
		return err
	}
	place := schedule.Place{Role: schedule.RoleLeader, Partition: p}
	f, err := s.Strike(Fault{
		Kind: schedule.ElectLeader.String(), Target: place.String(), Size: schedule.ElectAnother,
	})
	if err != nil {
		return err
	}
	err = s.wait(ctx, &waiter{missing: func(l *run.Live) lack {
		leader := l.Cluster().Leader(p)
		if leader == before || leader == nil || !run.LeaderIs(p, leader.ID)(l.Cluster()) {
			isr := []int32{}
			if now := l.Cluster().Registration(p); now != nil {
				isr = now.ISR
			}
			return lack{what: fmt.Sprintf("no other broker leads %s, whose ISR is %v", partition, isr)}
		}
		return lack{}
	}}, ofOperator)
	_, _ = s.Heal(f.Label) // the operator has done it, or gives up
	return err
}
