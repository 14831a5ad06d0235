package schedule

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// FastFailover is the property that gives a schedule lockstepd's reaction to crashes. Without it
// the nodes wait for their timeouts, as Apache Kafka does.
const FastFailover = config.KeyFastFailover + "=true"

// HasFastFailover reports whether the nodes of a schedule act on refused connections.
func (o *Options) HasFastFailover() bool {
	return strings.EqualFold(o.Property(config.KeyFastFailover), "true")
}

// drawFailover turns fast fail-over on in every other seed. Two thirds of the seeds that have it
// also have a silence timeout.
func (o *Options) drawFailover(seed uint64) {
	r := virtual.Rand(seed, "options/failover")
	if r.IntN(2) == 0 {
		o.useFastFailover()
	}
	if timeout := pick(r, "", "1000", "2000"); timeout != "" && o.HasFastFailover() {
		o.Properties = append(o.Properties, config.KeySilence+"="+timeout)
	}
	if limit := pick(r, "", "20", "1000"); limit != "" && o.HasFastFailover() {
		o.Properties = append(o.Properties, config.KeyStalledTxnDisconnect+"="+limit)
	}
}

// drawQuietFault replaces the only fault of some availability seeds that have a silence timeout.
// The new faults close no connection, or are over before any other timeout expires.
func (s *Schedule) drawQuietFault() {
	o, r := &s.Options, virtual.Rand(s.Seed, "availability/quiet")
	hasOtherSubject := o.HasQuotas() || len(o.Producers) > 1 || slices.ContainsFunc(s.Faults,
		func(f Fault) bool { return f.Kind.IsOperators() || f.Label == clientCut })
	if o.Property(config.KeySilence) == "" || hasOtherSubject || len(s.Faults) > 1 ||
		r.IntN(3) == 0 {
		return
	}
	c, p := &o.Cluster, drawPartition(r, o)
	c.Session, c.Heartbeat, c.ReplicaLag = 9*time.Second, 2*time.Second, 30*time.Second
	leader, follower := of(RoleLeader, p), of(RoleFollower, p)
	f := Fault{At: span{3 * time.Second, 5 * time.Second}.draw(r), For: 5 * time.Second}
	s.Faults, o.For = nil, max(o.For, 20*time.Second)
	switch r.IntN(6) {
	case 0:
		f.Kind, f.Target, f.Peer = HalfOpen, leader, follower
	case 1:
		f.Kind, f.Target, f.Peer = pick(r, HalfOpen, RejectingFirewall), leader, follower
		if f.Kind == RejectingFirewall {
			f.For, f.Size = time.Second, pick(r, RejectBothWays, RejectAllNodes)
		}
	case 2:
		f.Kind, f.Target = pick(r, Pause, IsolateNodes), RoleController
	case 3: // the broker proves alive, and then another one stalls
		f.Kind, f.Target = Pause, follower
		s.Faults = []Fault{{
			Label: "pause/1", Kind: Pause, Target: leader, At: f.At + 7*time.Second, For: 3 * time.Second,
		}}
	case 4: // a new topic makes the broker write to its metadata log
		f.Kind, f.Target, f.For = FrozenDisk, follower, 8*time.Second
		s.Faults = []Fault{{
			Label: "recreate-topic/1", Kind: RecreateTopic, Target: leader, Size: 1,
			At: f.At + time.Second, For: time.Second,
		}}
	default:
		f.Kind, f.Target = pick(r, Pause, PowerLoss, Isolate), pick(r, leader, follower)
	}
	f.Label = f.Kind.String() + "/0"
	s.Faults = append(s.Faults, f)
}

func (o *Options) useFastFailover() {
	if !o.HasFastFailover() {
		o.Properties = append(o.Properties, FastFailover)
	}
}

// The sizes of a RejectingFirewall.
const (
	RejectBothWays int64 = iota
	RejectInbound
	RejectAllNodes
	numRejections
)

// falseAlarm draws a fault that makes a broker look dead to the active controller. Its seeds have
// fast fail-over, and in some the same happens to a second broker, or to the same one again.
func falseAlarm(size func(r *rand.Rand) int64) *Beside {
	draw := func(r *rand.Rand, o *Options, f *Fault) {
		f.Target, f.Size = drawHost(r, o), size(r)
		f.At += 500 * time.Millisecond // the controller has reached the broker by then
		if f.Kind != OverloadedBroker {
			if f.Peer = RoleController; f.Target == RoleController {
				f.Peer = pick(r, NodeNames(&o.Cluster)...)
			}
		}
	}
	return &Beside{
		oneIn: 16, most: 2, draw: draw,
		shape: func(_ *rand.Rand, o *Options) { o.useFastFailover() },
		story: func(r *rand.Rand, o *Options, f *Fault) []Fault {
			next := Fault{Kind: f.Kind, At: f.At, For: f.For}
			draw(r, o, &next)
			if r.IntN(2) == 0 {
				next.At += f.For // after the first broker has proved alive
			}
			return []Fault{next}
		},
	}
}
