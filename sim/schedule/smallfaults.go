package schedule

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

// drawFaults draws a small world's faults: a plan as a large seed has, but with one focus and more
// faults that follow events, and ambushes at the steps of the feature.
func (w *smallWorld) drawFaults() (faults []Fault) {
	stream := func(name string, i int) *rand.Rand {
		return virtual.Rand(w.seed, name+strconv.Itoa(i))
	}
	if faults = w.story; w.isStaged {
		if w.IntN(2) == 0 && !w.hasNoAmbush {
			faults = append(faults, w.drawAmbush(stream("fault/ambush/", 0), 0)...)
		}
		return faults
	}
	p := w.drawPlan(virtual.Rand(w.seed, "faults/plan"))
	var planned []Fault
	for i := range p.Count {
		planned = append(planned, p.Draw(stream("fault/", i), i, planned))
	}
	faults = append(faults, planned...)
	for i := range p.groups {
		faults = append(faults, p.drawGroup(stream("fault/group/", i), i)...)
	}
	for i := range 1 + w.IntN(4) {
		faults = append(faults, w.drawAmbush(stream("fault/ambush/", i), i)...)
	}
	for i := range pick(virtual.Rand(w.seed, "faults/messages"), 0, 0, 1, 2, 3) {
		faults = append(faults, w.drawMessageFault(stream("fault/message/", i), i))
	}
	if !w.isCalm {
		faults = append(faults, p.DrawFar(virtual.Rand(w.seed, "faults/far"))...)
		faults = append(faults, p.drawChangedEligibility(virtual.Rand(w.seed, "faults/eligibility"))...)
	}
	return append(faults, drawSetupFaults(w.seed, w.o)...)
}

func (w *smallWorld) drawPlan(r *rand.Rand) *plan {
	p := DrawPlan(r, w.o)
	p.partition, p.quorum, p.latest = w.focus, w.quorum, w.o.For*8/10
	p.kinds = append(p.kinds[:2], pick(r, strikes...), pick(r, w.kinds...), pick(r, w.kinds...))
	p.events = []string{
		drawEvent(r, w.quorum), pick(r, w.events...).String(), pick(r, w.events...).String(),
	}
	p.reactive = 3 + r.IntN(5)
	p.Count, p.groups = pick(r, 2, 4, 6, 9, 12), pick(r, 0, 1, 1, 2)
	if w.isCalm {
		p.Count, p.groups = pick(r, 1, 1, 2, 4), pick(r, 0, 0, 0, 1)
	}
	if p.sorts = w.sorts; p.sorts == nil {
		p.sorts = sorts
	} else {
		p.groups = max(p.groups, 1)
	}
	if w.o.HasTransactions() && r.IntN(2) == 0 {
		p.files = []int64{ProducersFile, txnIndexFile}
	}
	return p
}

// drawAmbush draws one to three faults in a series. Each waits for a step of the feature, so the
// later ones meet the recovery from the earlier ones.
func (w *smallWorld) drawAmbush(r *rand.Rand, i int) (faults []Fault) {
	at := drawUpTo(r, w.o.For*7/10)
	for n := range pick(r, 1, 1, 2, 3) {
		var f Fault
		switch what := r.IntN(8); {
		case what < 3 && len(w.clients) > 0:
			f = w.drawClientFault(r)
		case what < 6:
			f = w.drawLeaderFault(r)
		default:
			f = w.drawFollowerFault(r)
		}
		f.Label, f.Series = fmt.Sprintf("%s/a%d.%d", f.Kind, i, n), fmt.Sprintf("a%d", i)
		f.At, f.On = at, w.drawStep(r)
		f.Delay = drawUpTo(r, pickMillis(r, 0, 0, 1, 5, 50))
		f.For = min(f.For, w.o.For/2)
		f.giveTime()
		faults = append(faults, f)
	}
	return faults
}

// drawMessageFault draws a fault at a message. Half of them first wait for a step of the feature.
func (w *smallWorld) drawMessageFault(r *rand.Rand, i int) Fault {
	f := DrawMessageFault(r, w.o)
	f.Label, f.At = fmt.Sprintf("%s/m%d", f.Kind, i), drawUpTo(r, w.o.For*7/10)
	if f.For = min(f.For, w.o.For/2); r.IntN(2) == 0 {
		f.On = w.drawStep(r)
	}
	return f
}

// roles returns the places of the leader and of a follower: of the focus, or of the quorum.
func (w *smallWorld) roles(r *rand.Rand) (leader, follower string) {
	if w.quorum {
		return RoleController, pick(r, RoleVoter, RoleLastVoter)
	}
	return of(RoleLeader, w.focus), of(pick(r, RoleFollower, RoleLastFollower), w.focus)
}

// drawStep draws the event of an ambush. Every log has appends and a high watermark, so those
// count only on the leader of the focus.
func (w *smallWorld) drawStep(r *rand.Rand) string {
	e, where := pick(r, w.events...), RoleAny
	if e == event.Appended || e == event.Written || e == event.HighWatermark {
		where, _ = w.roles(r)
	}
	return e.String() + "@" + where
}

// drawLeaderFault stalls or replaces the leader, which may be a coordinator.
func (w *smallWorld) drawLeaderFault(r *rand.Rand) Fault {
	f := Fault{Kind: pick(r, Kill, PowerLoss, IsolateNodes, IsolateNodes, Pause, CleanRestart,
		ElectLeader, ElectLeader, FrozenDisk)}
	f.Target, _ = w.roles(r)
	f.For, f.Size = w.drawOutageLength(r), drawSize(r, f.Kind, nil)
	switch {
	case f.Kind == ElectLeader && w.quorum:
		f.Kind, f.Size = Kill, 0
	case f.Kind == ElectLeader:
		f.Size = ElectAnother
	}
	return f
}

// drawFollowerFault holds up replication, so that the leader's latest appends stay uncommitted.
func (w *smallWorld) drawFollowerFault(r *rand.Rand) Fault {
	leader, follower := w.roles(r)
	f := Fault{Kind: pick(r, Clog, Clog, Pause, FrozenDisk, Kill, PowerLoss), Target: follower}
	if f.Kind == Clog {
		if f.Peer = leader; r.IntN(2) == 0 {
			f.Target, f.Peer = leader, follower
		}
	}
	f.For, f.Size = w.drawOutageLength(r), drawSize(r, f.Kind, nil)
	return f
}

// drawClientFault has a client lose a response, or its requests arrive late, or cuts it off.
func (w *smallWorld) drawClientFault(r *rand.Rand) Fault {
	leader, _ := w.roles(r)
	client := pick(r, w.clients...)
	f := pick(r,
		Fault{Kind: Reset, Target: leader, Peer: client},
		Fault{Kind: PartitionOne, Target: leader, Peer: client},
		Fault{Kind: Clog, Target: leader, Peer: client},
		Fault{Kind: Clog, Target: client, Peer: leader},
		Fault{Kind: Isolate, Target: client},
	)
	if w.o.IsMember(client) && r.IntN(4) == 0 {
		f = Fault{Kind: Kill, Target: client}
	}
	f.For = w.drawOutageLength(r)
	return f
}

// drawOutageLength draws a moment, a while, or a time after which the controller fences a broker.
func (w *smallWorld) drawOutageLength(r *rand.Rand) time.Duration {
	session := w.o.Cluster.Session
	return pick(r,
		span{5 * time.Millisecond, 200 * time.Millisecond},
		span{200 * time.Millisecond, session},
		span{session, 2 * session},
	).draw(r)
}
