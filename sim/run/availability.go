package run

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// availability runs the checkers A1 to A13: while a fault lasts, the cluster reacts within the
// bounds of its configuration, and then does nothing more.
//
// A reaction has steps: the quorum elects a controller, the controller fences the dead broker and
// elects leaders, the ISRs shrink, and clients are served again. Each bound counts from when the
// steps before it were seen to be complete, so a late step is reported as itself.
type availability struct {
	run     *run
	on      bool // from the start of the main phase, unless clients from outside use the cluster
	bounds  bounds
	hold    bool // bounds.hold
	isLight bool // bounds.isLight
	stretch stretch
	now     scheduler.Instant
	next    scheduler.Instant // of the looks
	last    scheduler.Instant // the look before this one

	waits map[wait]*waiting

	controller      *cluster.Node // the active one; may be nil or dead
	controllerEpoch int32
	controllerSince scheduler.Instant
	candidacies     candidacies

	// steadySince is since when the cluster has had nothing left to do, and has done nothing.
	steadySince scheduler.Instant

	logEnds map[event.Partition]logEnd
	groups  []*watchedGroup
	rates   rates

	earlyFences map[int32]*earlyFences // by controller
}

// wait names something that a checker waits for.
type wait struct {
	checker   judge.ID
	partition event.Partition // or a group's name as the topic
	id        int32           // of a node or producer
	member    string
}

// waiting is since when a checker has waited at every look, without progress.
type waiting struct {
	since, seen scheduler.Instant
	progress    int64
}

// begin starts the checkers with the main phase.
func (a *availability) begin(r *run) {
	if r.judge.state == nil || r.tape != nil {
		return
	}
	*a = availability{
		run: r, on: true, waits: map[wait]*waiting{}, logEnds: map[event.Partition]logEnd{},
		bounds: bounds{&r.schedule.Options, r.cluster.Present()[0].Config()}, earlyFences: map[int32]*earlyFences{},
	}
	a.hold, a.isLight = a.bounds.hold(), a.bounds.isLight()
	a.stretch = stretch{run: r, bounds: &a.bounds, isAltered: r.hasAdminClient()}
	a.stretch.restart(r.world.Now())
	a.groups = watchGroups(a.bounds)
}

// hasAdminClient reports whether a client may elect leaders, move replicas or change
// configurations without a fault that shows it.
func (r *run) hasAdminClient() bool {
	c := &r.schedule.Options.Cluster
	return c.Sweep > 0 || c.Admin.Configs > 0 || c.Admin.Features > 0 ||
		len(r.judge.workloads.all) > 0
}

// look is called after each turn, and checks a few times a simulated second.
func (a *availability) look(now scheduler.Instant) {
	if !a.on || now < a.next || a.run.judge.isForked() {
		return
	}
	a.last, a.now, a.next = a.now, now, now.Add(fault.LookEvery)
	a.stretch.observe(now)
	a.observeController()
	a.checkFencing()
	a.checkThrottle()
	if a.exempt(judge.BoundsUnknown, !a.hold) ||
		a.exempt(judge.ClusterAltered, a.stretch.isAltered) ||
		a.exempt(judge.FaultLingers, now <= a.stretch.start) {
		a.steadySince = now
		return
	}
	if a.checkShutdowns(); !a.checkQuorum() {
		a.steadySince = now
		return
	}
	img := a.controller.Broker.Controller().Image()
	a.checkFastFailover(img)
	isSteady := a.checkUnfencing(img)
	img.Partitions(func(p *metadata.Partition) bool {
		isSteady = a.checkPartition(img, p) && isSteady
		return true
	})
	if !isSteady {
		a.steadySince = now
	}
	if !a.exempt(judge.HeavyLoad, !a.isLight) && now > a.stretch.replicating {
		a.checkClients(img)
	}
}

// checkClients runs the checkers that need replication to work.
func (a *availability) checkClients(img *metadata.Image) {
	a.checkProducers(img)
	a.checkReads(img)
	a.checkGroups(img)
	a.checkTransactions(img)
	if a.isCalm(a.now) {
		a.compared(judge.A8) // no event has come since the last look
		a.checkQuotas()
	}
}

// observe takes an event of a node.
func (a *availability) observe(node int32, e *event.Event, now scheduler.Instant) {
	if !a.on {
		return
	}
	if len(a.earlyFences) > 0 || e.Kind == event.BrokerFencedEarly {
		a.onFailoverEvent(node, e, now)
	}
	switch e.Kind {
	case event.RaftBecame, event.BrokerFenced, event.BrokerUnfenced, event.PartitionChanged:
		a.onDecision(node, e, now)
	case event.NodeStopped:
		a.onStopped(node, now)
	case event.RaftVoters:
		a.stretch.restart(now)
	case event.Appended:
		a.rates.onAppended(a, node, e)
	case event.MemberJoined, event.MemberLeft, event.MemberExpired, event.RebalanceBegan:
		a.onGroupEvent(node, e, now)
	}
}

func (a *availability) observeController() {
	active, epoch := a.run.cluster.Controller(), int32(-1)
	if active != nil {
		epoch = active.Broker.Controller().Epoch()
	}
	if active != a.controller || epoch != a.controllerEpoch {
		a.controller, a.controllerEpoch, a.controllerSince = active, epoch, a.now
	}
}

// waited returns how long a checker has waited for something that is still missing at this look.
// The time starts again when a look did not find it missing, when progress changes, and with each
// stretch.
func (a *availability) waited(w wait, progress int64) time.Duration {
	x := a.waits[w]
	if x == nil {
		x = &waiting{seen: -1}
		a.waits[w] = x
	}
	if x.seen != a.last || x.progress != progress {
		x.since, x.progress = a.now, progress
	}
	x.seen = a.now
	return a.now.Sub(max(x.since, a.stretch.start))
}

func (a *availability) compared(id judge.ID) { a.run.clients.Compared(id) }

func (a *availability) exempt(x judge.Waiver, applies bool) bool {
	return a.run.judge.exempt(x, applies)
}

func (a *availability) violate(id judge.ID, format string, args ...any) {
	a.run.Violate("P9", id.String(), "P9 broken: "+fmt.Sprintf(format, args...), a.stretch.cause())
}
