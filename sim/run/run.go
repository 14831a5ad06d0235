// Package run plays a schedule: a cluster of the production core, its clients and its troubles, under the eyes of the checkers.
//
// A schedule is all that decides a run: the shape of the cluster, the clients and a list of faults.
// Run plays it on a virtual clock, network and disk, watches every event with the checkers of
// sim/check, and says what became of the promises. The same schedule gives the same digest on every
// machine.
package run

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/internal/checkers/availability"
	"github.com/lockstep/lockstep/sim/internal/checkers/liveness"
	"github.com/lockstep/lockstep/sim/internal/checkers/rest"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/labrule"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
)

// RunOptions is what may differ between two runs of a schedule without any effect on what happens.
type RunOptions struct {
	World       *virtual.World    // used again if not nil
	Trace       trace.Tracer      // gets everything that happens; may be nil
	Messages    bool              // trace the frames between hosts too
	Frame       FrameTap          // gets the bytes of each of those messages as well; may be nil
	Unchecked   bool              // run without checkers, to see what they cost
	Watch       client.Watcher    // is told what clients see; may be nil
	Interrupted func() bool       // asked now and then; may be nil
	Measure     func(Measurement) // gets the nodes in numbers once a simulated second, and at the end; may be nil

	lie    func(r *run)                       // of a canary; nil otherwise
	Reseed *Reseeding                         // nil: draws are the schedule's to the end
	Turn   func(w *virtual.World, node int32) // sees each turn; may be nil
	Event  func(node int32, e *event.Event)   // sees each event of the core; may be nil
	Sent   fault.SentFunc                     // sees each message between nodes; may be nil
	Called func(*RuleCall)                    // sees each call of a student's rule; may be nil

	// Built gets the cluster and its faults before the nodes start. It may be nil.
	Built func(c *cluster.Cluster, chaos *fault.Chaos)

	// Began is called when the main phase begins, before any fault. It may be nil.
	Began func(*cluster.Cluster, *fault.Chaos)
}

// slice is how long the world runs between two looks from outside.
const slice = 50 * time.Millisecond

// formTimeout is how long a cluster may take to form, from nothing.
const formTimeout = 60 * time.Second

// stopRun is the panic that ends a run at its first violation.
type stopRun struct{}

// run is one run under way.
type run struct {
	schedule   *schedule.Schedule
	options    RunOptions
	world      *virtual.World
	cluster    *cluster.Cluster
	chaos      *fault.Chaos
	buggify    *buggify.Plan // nil: nothing armed
	clients    *client.Clients
	judge      monitor
	rule       *labrule.Runner // nil: the core has its own rules
	result     *Result
	sightings  sightings
	behaviours behaviours

	progress     liveness.Progress
	recovery     liveness.Recovery
	latency      liveness.Latency
	availability *availability.Checker // nil in an unchecked run, and with live clients
	loops        map[int32]*rest.Loop  // of each node's latest process

	remoteMetadata remoteMetadataEnds
	tape           *tape             // nil: nothing comes from outside
	measureAt      scheduler.Instant // the next time
}

// Run plays a schedule to its end, or to its first violation.
func Run(s *schedule.Schedule, o RunOptions) *Result {
	collect()
	r := &run{schedule: s, options: o, result: &Result{Schedule: s}}
	r.initWorld()
	began := time.Now()
	r.guard(func() {
		if !r.build() {
			return
		}
		r.play()
	})
	r.finish(time.Since(began))
	return r.result
}

func (r *run) initWorld() {
	r.world = r.options.World
	if r.world == nil {
		r.world = virtual.New(r.schedule.Seed)
		return
	}
	r.world.Reset(r.schedule.Seed)
}

// guard turns what panics into a verdict.
func (r *run) guard(f func()) {
	defer func() {
		switch x := recover().(type) {
		case nil, stopRun:
		case invariant.Violation:
			r.Violate("invariant", "invariant", "invariant broken: "+x.Text, firstFrame(debug.Stack()))
		case cluster.HarnessError:
			r.result.Bug = string(x)
		default:
			r.result.Bug = fmt.Sprint(x)
			r.result.Stack = string(debug.Stack())
		}
	}()
	f()
}

// firstFrame names the function of the core that panicked.
func firstFrame(stack []byte) string {
	lines := strings.Split(string(stack), "\n")
	for i, line := range lines {
		if strings.Contains(line, "/core/") && strings.HasPrefix(line, "github.com") && !strings.Contains(line, "invariant.Check") &&
			!strings.Contains(line, ").assert(") {
			return strings.TrimSpace(lines[i+1])
		}
	}
	return ""
}

func (r *run) build() bool {
	var err error
	if r.cluster, err = cluster.New(cluster.Setting{World: r.world, Schedule: r.schedule, Observer: r, Sites: r.sites, Tap: r.tap()}); err != nil {
		r.result.Bug = err.Error()
		return false
	}
	r.judge.init(r)
	if !r.startRule() {
		return false
	}
	r.remoteMetadata.committed = map[int32]int64{}
	r.clients = client.New(client.Setting{
		World: r.world, Schedule: r.schedule, Cluster: r.cluster, Reporter: clientReporter{outsideReporter{r}}, Watcher: r.options.Watch, Prompt: r.latency.OnResponse,
		State: r.judge.state, History: r.judge.history, Groups: r.judge.groups, Shares: r.judge.shares,
		Controller: r.judge.controller, TxnCoordinators: r.judge.txnCoordinators,
		Disconnects: r.judge.disconnects,
		Probes:      r.schedule.Options.Cluster.Probes > 0, StorageError: r.onStorageError,
		Acknowledged: r.onAcknowledged,
	})
	setting := fault.Setting{
		World: r.world, Schedule: r.schedule, Cluster: r.cluster, Clients: r.clients, Reporter: outsideReporter{r}, Health: &r.progress, Witness: &r.judge,
		Sent: r.options.Sent,
	}
	if r.options.Trace != nil {
		setting.Trace = r.trace
	}
	if r.schedule.Options.Live.On() {
		r.tape = &tape{run: r}
		setting.End = r.tape.endLater
	}
	r.chaos = fault.New(setting)
	if r.options.Built != nil {
		r.options.Built(r.cluster, r.chaos)
	}
	r.startLiveness()
	r.watchBackups()
	if turn := r.options.Turn; turn != nil {
		r.world.OnTurn(func(node int32) { turn(r.world, node) })
	}
	r.world.OnTurn(r.afterTurn)
	if err := ValidateCheckers(r.schedule); err != nil {
		r.result.Bug = err.Error()
		return false
	}
	r.judge.startCheckers()
	return true
}

// startAll starts the nodes, and has the topics created as soon as that can be.
func (r *run) startAll() {
	for _, n := range r.cluster.Machines {
		if own := r.schedule.Options.Cluster.Node(n.ID); own != nil && own.After > 0 {
			r.world.After(own.After, n.Start)
			continue
		}
		n.Start()
	}
	r.clients.Admin.CreateTopics()
}

// form waits until the cluster is well for the first time.
func (r *run) form() bool {
	if r.schedule.Options.Cluster.IsRebuilt() {
		return r.awake()
	}
	return r.recovery.Await(formTimeout, "the cluster did not form", func() string {
		return cmp.Or(r.wrongTransactionVersion(), r.missingQuotas(), r.cluster.Ailment())
	})
}

// struggle is the main part: clients at work, faults striking.
func (r *run) struggle() bool {
	r.begin()
	if r.tape != nil {
		return r.tape.play(r.schedule.Options.For)
	}
	return r.until(r.world.Now().Add(r.schedule.Options.For), r.judge.isForked) != interrupted
}

// begin begins the main phase.
func (r *run) begin() {
	r.clients.Watching.Began(r.world.Now())
	if r.options.Began != nil {
		r.options.Began(r.cluster, r.chaos)
	}
	r.switchBuggify(true)
	r.clients.Start()
	r.judge.workloads.start()
	if r.availability != nil {
		r.availability.Begin(&r.schedule.Options, r.cluster.Present()[0].Config())
	}
	if r.options.lie != nil {
		r.options.lie(r)
	}
	if r.tape != nil {
		r.tape.load()
	} else {
		r.chaos.Arm(r.schedule.Faults)
	}
	r.reseedLater()
}

func (r *run) finish(wall time.Duration) {
	s := &r.result.Stats
	s.Simulated, s.Wall, s.Events = time.Duration(r.world.Now()), wall, r.world.Stats()
	if r.chaos != nil {
		s.Drawn, s.Effective = r.chaos.Drawn, r.chaos.Effects
		r.chaos.StopBackups()
	}
	s.Features = r.sightings.used(&r.schedule.Options)
	s.RecoveryCases = r.sightings.cases
	r.result.Behaviours = r.behaviours.seen
	if r.clients != nil {
		s.take(&r.clients.Counts)
		s.Requests = requestCounts(r.clients)
		for _, p := range r.clients.Producers {
			r.result.Made = append(r.result.Made, p.Made)
		}
		if live := r.clients.Live; live != nil {
			s.Acked += live.Ledger.Records
			r.result.Missing = live.Ledger.Missing()
		}
	}
	r.countBuggify(s)
	r.judge.finish(s)
	r.finishRule()
	if r.availability != nil && r.availability.AppliedAfterLastChange() {
		s.BoundsApplied = 1
	}
	if r.availability != nil {
		r.result.Outages = r.availability.Outages()
	}
	r.measure(true)
	r.result.Digest = r.world.Digest()
	r.cluster.Release()
}

// Observe implements Observer.
func (r *run) Observe(node int32, e *event.Event) {
	r.world.Mix(uint64(e.Kind)<<56 ^ uint64(uint32(node))<<40 ^ uint64(uint32(e.Partition.Index))<<20 ^ uint64(uint32(e.Epoch)))
	r.world.Mix(uint64(e.Offset) ^ uint64(e.Len)<<32 ^ uint64(uint32(e.Peer))<<16)
	r.result.Stats.count(e)
	r.sightings.see(e)
	r.behaviours.see(node, e.Kind, r.chaos)
	if r.options.Trace != nil {
		r.trace(entryOf(node, e))
	}
	if r.options.Event != nil {
		r.options.Event(node, e)
	}
	r.judge.observe(node, e)
	if r.rule != nil {
		r.rule.Observe(node, e)
	}
	if r.availability != nil {
		r.availability.Observe(node, e, r.world.Now())
	}
	if r.cluster.Bucket != nil {
		r.remoteMetadata.observe(e)
	}
	switch e.Kind {
	case event.FileCorrupt:
		r.chaos.OnReport(node)
	case event.RecordsCorrupt:
		r.chaos.OnReport(node)
		r.chaos.OnCorruptionReported(node, e)
	case event.FetchRejected:
		r.chaos.OnFetchRejected(node, e)
	}
	if len(r.chaos.Armed[e.Kind]) > 0 {
		r.chaos.Observe(node, e)
	}
}

// afterTurn lets the state checkers look at what a turn has changed.
func (r *run) afterTurn(node int32) {
	if r.availability != nil {
		r.availability.Look(r.world.Now())
	}
	r.judge.afterTurn(node)
}

// Restarted implements Observer.
func (r *run) Restarted(node int32) {
	r.chaos.OnRestart(node)
	r.judge.restarted(node)
	r.clients.Restarted(node)
}

// Wiped implements Observer.
func (r *run) Wiped(node int32) { r.judge.wiped(node) }

// Crashed implements Observer.
func (r *run) Crashed(node int32, power bool) {
	kind := "killed"
	if power {
		kind = "lost-power"
	}
	r.Note(node, kind, "")
	// The bytes of a failed fsync are lost to the next process as in a power loss.
	r.judge.crashed(node, power || r.cluster.ByID(node).HasForgotten())
}

// Violate books a broken promise and ends the run.
func (r *run) Violate(promise, checker, text, cause string) {
	r.Report(Violation{Promise: promise, Checker: checker, Text: text, Seq: r.world.Cause(), T: r.world.Now(), FirstCause: cause})
}

func (r *run) Report(v Violation) {
	v.Seq, v.Title = cmp.Or(v.Seq, r.world.Cause()), judge.Title(v.Checker)
	r.result.Violations = append(r.result.Violations, v)
	r.Note(-1, "violation", v.Text)
}
