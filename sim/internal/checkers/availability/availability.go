// Package availability has the checkers A1 to A18: the cluster reacts to a fault within the bounds
// of its configuration, and then does nothing more.
//
// A reaction has steps: the quorum elects a controller, the controller fences the dead broker and
// elects leaders, the ISRs shrink, and clients are served again. Each bound counts from when the
// steps before it were seen to be complete, so a late step is reported as itself.
//
// The bounds read the nodes' configuration and the current metadata, so they also hold after an
// operator's change. After the recovery, a seed runs without a load for a heartbeat interval and 4
// s, so that the cluster becomes calm again.
//
// A1's bound for a dead broker holds during any fault, but starts again with a new controller. A
// failing object store exempts only work that needs remote records, and a faulty link only the
// bounds that need it (partial.go). The bounds of fast fail-over apply to a run's first fault, or
// to one after a complete recovery without a false alarm or a hand-over.
package availability

import (
	"cmp"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Setting is the run that a Checker watches.
type Setting struct {
	Ledger   *judge.Ledger
	World    *virtual.World
	Schedule *schedule.Schedule
	Cluster  *cluster.Cluster
	Clients  *client.Clients
	Chaos    *fault.Chaos
	Model    Model
}

// Model is what the run and its other checkers know.
type Model interface {
	// IsForked reports whether the quorum has continued without committed metadata.
	IsForked() bool
	// MayHang reports whether lost records may keep a transaction open for ever.
	MayHang() bool
	// MayLackRemoteRecords reports whether __remote_log_metadata has lost records.
	MayLackRemoteRecords() bool
	// BuggifyHits returns how often a site has fired on any node.
	BuggifyHits(site buggify.Site) uint64
}

// Checker runs A1 to A18 in one run.
type Checker struct {
	Setting
	on      bool // from the start of the main phase
	bounds  bounds
	layout  layout
	stretch stretch
	now     scheduler.Instant
	next    scheduler.Instant // of the looks
	last    scheduler.Instant // the look before this one

	waits map[wait]*waiting

	office
	candidacies candidacies
	suspicions  suspicions

	// steadySince is since when the cluster has had nothing left to do, and has done nothing.
	steadySince scheduler.Instant

	// overloaded is the last look at which a member of an ISR fell behind though it appended.
	overloaded scheduler.Instant
	// backlogs has the last look at which a follower was still writing what it had fetched by the
	// look before. Its fetcher waits for that, also with the partitions that are up to date.
	backlogs map[fetcherOf]scheduler.Instant
	// applied is the last look at which all bounds applied and the cluster was calm.
	applied scheduler.Instant
	// forgotten is how many of the run's faults have left no trace; see recentFaults.
	forgotten int
	// mayPause: a controller has paused its fail-over, for a minute or longer.
	mayPause bool

	paces        map[replicaOf]pace
	transactions transactions
	remoteReads  map[int32]remoteReads // by broker
	logEnds      map[event.Partition]logEnd
	groups       []*watchedGroup
	rates        rates

	earlyFences map[int32]*earlyFences // by controller
	commitWaits map[event.Partition]commitWait

	halfAlive     halfAlive
	corruptLeader corruptLeader
	outages       *outages // may be nil

	// metadataFailed is by broker: until when it reported that __remote_log_metadata fails.
	metadataFailed map[int32]metadataOutages
}

// office is the active controller at the last look.
type office struct {
	controller      *cluster.Node // may be nil or dead
	predecessor     *cluster.Node // the active controller of the epoch before; may be nil
	controllerEpoch int32
	controllerSince scheduler.Instant
}

// wait names something that a checker waits for.
type wait struct {
	checker   judge.ID
	partition event.Partition // or a group's name as the topic
	id        int32           // of a node or producer
	member    string
	epoch     int32 // of the partition's leader
}

// waiting is since when a checker has waited at every look, without progress.
type waiting struct {
	since, seen scheduler.Instant
	progress    int64
}

// New returns the checkers of one run. The bounds apply after Begin.
func New(s Setting) *Checker {
	a := &Checker{
		Setting: s, waits: map[wait]*waiting{}, logEnds: map[event.Partition]logEnd{},
		paces:        map[replicaOf]pace{},
		backlogs:     map[fetcherOf]scheduler.Instant{},
		remoteReads:  map[int32]remoteReads{},
		transactions: newTransactions(),
		commitWaits:  map[event.Partition]commitWait{},
		earlyFences:  map[int32]*earlyFences{}, metadataFailed: map[int32]metadataOutages{},
	}
	a.stretch = stretch{Setting: &a.Setting, bounds: &a.bounds, office: &a.office}
	return a
}

// Begin starts the bounds with the main phase. It derives them from the run's options and a node's
// configuration.
func (a *Checker) Begin(o *schedule.Options, node *config.Config) {
	a.on, a.bounds = true, bounds{o, node}
	a.stretch.restart(a.World.Now())
	a.groups = watchGroups(a.bounds)
	a.outages = watchOutages(a.Schedule, a.bounds, a.World.Now())
}

// Look is called after each turn, and checks a few times a simulated second.
func (a *Checker) Look(now scheduler.Instant) {
	if !a.on || now < a.next || a.Model.IsForked() {
		return
	}
	a.last, a.now, a.next = a.now, now, now.Add(fault.LookEvery)
	a.stretch.observe(now)
	a.observeController()
	a.observeOutages()
	a.checkFencing()
	a.checkPause()
	a.checkThrottle()
	a.checkCommits()
	a.checkHangingDisk()
	a.checkCutOffLeader()
	a.checkCorruptLeader()
	if now == a.stretch.start {
		a.steadySince = now
		return
	}
	if a.checkShutdowns(); !a.checkQuorum() {
		a.steadySince = now
		return
	}
	img := a.controller.Broker.Controller().Image()
	a.checkFastFailover(img)
	a.checkSilentFailover(img)
	isSteady := a.checkUnfencing(img)
	img.Partitions(func(p *metadata.Partition) bool {
		isSteady = a.checkPartition(img, p) && isSteady
		return true
	})
	if !isSteady {
		a.steadySince = now
	}
	if now > a.stretch.replicating && !a.Ledger.WaivesAll(judge.HeavyLoad, a.overloaded == now) {
		a.checkClients(img)
	}
}

// checkClients runs the checkers that need replication to work.
func (a *Checker) checkClients(img *metadata.Image) {
	a.checkProducers(img)
	a.checkReads(img)
	a.checkGroups(img)
	a.checkTransactions(img)
	if a.isCalm(judge.A8, a.now) {
		a.Ledger.Compare(judge.A8) // no event has come since the last look
		a.applied = a.now
		a.forgetFaults(img)
	}
	a.checkQuotas(img)
}

// AppliedAfterLastChange reports whether all bounds have applied at some time after the last
// fault began or ended, and after the last change by an operator.
func (a *Checker) AppliedAfterLastChange() bool {
	isCurrent := a.on && a.stretch.faults == [2]int{len(a.Chaos.Active), a.Chaos.Ended}
	return isCurrent && a.applied > max(a.stretch.changed, a.layout.changed)
}

// HealthySince returns since when a node has been healthy, and no fault has begun or ended. It
// returns the current time if the node is not healthy.
func (a *Checker) HealthySince(node int32) scheduler.Instant {
	if !a.on || !a.stretch.isHealthy(node) {
		return a.World.Now()
	}
	return a.stretch.whole
}

// Observe takes an event of a node.
func (a *Checker) Observe(node int32, e *event.Event, now scheduler.Instant) {
	a.observeRemoteMetadata(node, e, now)
	if !a.on || a.Model.IsForked() {
		return
	}
	if len(a.earlyFences) > 0 || e.Kind == event.BrokerFencedEarly {
		a.onFailoverEvent(node, e, now)
	}
	a.onHalfAliveEvent(node, e, now)
	a.mayPause = a.mayPause || e.Kind == event.BrokerProvedAlive ||
		e.Kind == event.DemotionEnded && e.Len > 0 || e.Kind == event.LeaderHandedOver ||
		e.Kind == event.NodeCutOff
	switch e.Kind {
	case event.RaftBecame, event.BrokerFenced, event.BrokerUnfenced, event.PartitionChanged:
		a.suspicions.observe(node, e, now)
		a.onDecision(node, e, now)
	case event.IsrProposed:
		a.onISRProposed(node, e, now)
	case event.BecameLeader:
		a.transactions.elected = now
	case event.RecordsCorrupt:
		a.onRecordsCorrupt(node, e, now)
	case event.NodeStopped:
		a.onStopped(node, now)
	case event.RaftVoters, event.LeaderHandedOver, event.BrokerDemoted:
		a.stretch.restart(now)
	case event.Appended:
		a.rates.onAppended(a, node, e)
	case event.MemberJoined, event.MemberLeft, event.MemberExpired, event.RebalanceBegan:
		a.onGroupEvent(node, e, now)
	}
}

func (a *Checker) observeController() {
	active, epoch := a.Cluster.Controller(), int32(-1)
	if active != nil {
		epoch = active.Broker.Controller().Epoch()
		a.layout.observe(active.Broker.Controller().Image(), a.now)
	}
	if active != a.controller || epoch != a.controllerEpoch {
		a.predecessor = cmp.Or(a.controller, a.predecessor)
		a.controller, a.controllerEpoch, a.controllerSince = active, epoch, a.now
	}
}

// waited returns how long a checker has waited for something that is still missing at this look.
// The time starts again when a look did not find it missing, when progress changes, and with each
// stretch.
func (a *Checker) waited(w wait, progress int64) time.Duration {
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

// fail reports a missed bound, with the last fault as its first cause.
func (a *Checker) fail(check judge.Comparison, format string, args ...any) {
	check.Fail("P9", a.stretch.cause(), format, args...)
}
