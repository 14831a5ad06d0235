package cluster

import (
	"cmp"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core"
	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/rules"
	"github.com/lockstep/lockstep/core/txn"
	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/network/simnet"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/internal/harm"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The ports of every node.
const (
	clientPort     = 9092
	ControllerPort = 9093
)

// Node is one machine of the cluster, through all incarnations of its process.
type Node struct {
	Cluster *Cluster
	ID      int32
	Name    string
	Loop    *virtual.Node
	host    *simnet.Host
	Disk    *simdisk.Disk
	More    []*simdisk.Disk // of further log directories
	Store   disk.Store      // the broker's client of Cluster.Bucket; nil without tiered storage
	Absent  bool            // there is no such machine: a rebuilt cluster has no copy of it, or the cluster has not grown yet
	Held    bool            // the operator has stopped the node for a procedure: Start does nothing
	IsNew   bool            // the operator knows that nothing is on its disk, and formats it
	Command FormatCommand   // by which the operator does that
	config  *config.Config

	Broker      *core.Broker   // nil while the process is down
	Rare        *buggify.Sites // of this incarnation
	Incarnation int
	Ready       bool // Start has succeeded in this incarnation
	Failed      error
	LogDirLost  bool   // the log directory failed in this incarnation, or one of several
	Forgetful   bool   // the disk loses what a sync that fails was to make durable
	Filled      uint64 // times the disk had no space, in all incarnations
	Written     uint64 // log end offsets moved so far, in all incarnations
	Stopping    bool   // a controlled shutdown is under way or over
	Lost        Loss   // what it lost and has not caught up on; a read-only copy

	maxClockError time.Duration // 0: unlimited
	failedFormats int
	logDirError   string // why LogDirLost was set first
}

// Loss is what a machine's death took.
type Loss int8

const (
	LostNothing Loss = iota
	LostPower        // what was not synced
	LostDisk         // what was synced, too
)

// Up reports whether the process runs.
func (n *Node) Up() bool { return n.Broker != nil }

// IsOffline reports whether the broker has given up its log directory, or could not start with it.
func (n *Node) IsOffline() bool { return n.LogDirLost || n.Failed != nil }

// Failure returns why the latest process did not start, stopped or lost a log directory, or "".
func (n *Node) Failure() string {
	err := n.Failed
	if err == nil && n.Up() {
		err = n.Broker.Failure()
	}
	if err != nil {
		return err.Error()
	}
	return n.logDirError
}

// Start runs a new incarnation.
func (n *Node) Start() {
	if n.Absent || n.Held {
		return
	}
	n.Incarnation++
	n.Ready, n.Failed, n.LogDirLost, n.Stopping, n.logDirError = false, nil, false, false, ""
	if n.Incarnation > 1 {
		n.Cluster.observer.Restarted(n.ID)
	}
	e := n.env()
	n.Broker, n.Rare = core.New(e, n.config), e.Buggify
	broker := n.Broker
	n.Loop.After(0, func() {
		n.format(func() { broker.Start(func(err error) { n.onStarted(broker, err) }) })
	})
}

// Restart runs a new incarnation, after the end of the one that may be running.
func (n *Node) Restart() {
	if n.Up() {
		n.Crash(false)
	}
	n.Start()
}

// Repair mends the disk.
func (n *Node) Repair() {
	for _, d := range n.Disks() {
		d.FailWrites(nil)
		d.FailSyncs(nil)
		d.FailNext(simdisk.OpWrite, nil)
		d.FailNext(simdisk.OpSync, nil)
		d.ForgetFailedSyncs(false)
		d.SetCapacity(0)
	}
	n.Forgetful = false
}

func (n *Node) onStarted(broker *core.Broker, err error) {
	if n.Broker != broker {
		return
	}
	n.Ready, n.Failed = err == nil, err
	if err != nil {
		n.Cluster.observer.Note(n.ID, "start-failed", err.Error())
	}
}

func (n *Node) env() env.Env {
	seed, prefix := n.Cluster.schedule.Seed, n.Name+"/"+strconv.Itoa(n.Incarnation)+"/"
	stream := func(purpose string) *rand.Rand { return n.Cluster.World.Stream(seed, prefix+purpose) }
	return env.Env{Loop: n.newLoop(), Disk: n.Disk, Disks: n.envDisks(), Net: n.host, Rand: stream, Event: n, Buggify: n.Cluster.sites(stream), Stopwatch: newStopwatch(),
		Tokens: oauthVerifier{n.Loop}, Store: n.Store, AuditFetch: n.auditFetch, Rules: n.rules(),
		AuditCall: n.auditCall,
		OnChange:  func(env.Change) {}, // the core then takes the paths that the daemon's audit log needs
		Memory:    env.Memory{RemoteReads: n.Cluster.schedule.Options.Tier.CacheBytes}}
}

// newLoop lets the observer wrap the loop of a new process.
func (n *Node) newLoop() scheduler.Loop {
	type wrapper interface {
		NewLoop(*virtual.Node) scheduler.Loop
	}
	if w, ok := n.Cluster.observer.(wrapper); ok {
		return w.NewLoop(n.Loop)
	}
	return n.Loop
}

// ReplaceRules gives the nodes that start from now on the rules that f returns for them.
func (c *Cluster) ReplaceRules(f func(node int32) rules.Rules) { c.rulesOf = f }

func (n *Node) rules() rules.Rules {
	if n.Cluster.rulesOf == nil {
		return rules.Rules{}
	}
	return n.Cluster.rulesOf(n.ID)
}

func (n *Node) auditFetch(p event.Partition, known, full env.FetchResult) {
	if audit := n.Cluster.auditFetch; audit != nil {
		audit(n.ID, p, known, full)
	}
}

func (n *Node) auditCall(request, response any, arrived scheduler.Instant) {
	for _, audit := range n.Cluster.CallAudits {
		audit(n, request, response, arrived)
	}
}

// FetchAudit is env.Env.AuditFetch with the broker's id.
type FetchAudit func(broker int32, p event.Partition, known, full env.FetchResult)

// AuditFetches has f see each partition that an incremental fetch response skips.
func (c *Cluster) AuditFetches(f FetchAudit) { c.auditFetch = f }

// workBetweenLooks is how long a node works, as it seems, between two looks at its stopwatch.
const workBetweenLooks = 20 * time.Microsecond

// newStopwatch is a node's stopwatch. Simulated time stands still within a turn, so each look finds the same bit of work done.
func newStopwatch() func() time.Duration {
	var worked time.Duration
	return func() time.Duration {
		worked += workBetweenLooks
		return worked
	}
}

// Emit implements event.Sink.
func (n *Node) Emit(e *event.Event) {
	switch e.Kind {
	case event.Written:
		n.Written++
	case event.DiskFull:
		n.Filled++
	case event.LogDirFailed, event.LogDirOffline:
		n.LogDirLost, n.logDirError = true, cmp.Or(n.logDirError, e.Note)
	}
	n.Cluster.observer.Observe(n.ID, e)
}

// Crash ends the process, or the machine's power. Only the latter empties the page cache.
func (n *Node) Crash(power bool) {
	if !power {
		n.end(false)
		for _, d := range n.Disks() {
			d.Kill()
		}
		return
	}
	n.end(true)
	for _, d := range n.Disks() {
		d.PowerLoss()
	}
}

// CrashWorst is a loss of power that takes all that was not synced.
func (n *Node) CrashWorst() {
	n.end(true)
	for _, d := range n.Disks() {
		d.WorstPowerLoss()
	}
}

// CrashTo is a loss of power that leaves an image of simdisk's CrashImages on each disk.
func (n *Node) CrashTo(image int) {
	n.end(true)
	for _, d := range n.Disks() {
		d.PowerLossTo(image)
	}
}

// CrashDirectories is a loss of power that takes what was not synced of directories only.
func (n *Node) CrashDirectories() {
	n.end(true)
	for _, d := range n.Disks() {
		d.MovesLoss()
	}
}

// CrashAndWipe is a loss of power and of the disk: the node comes back as a new machine of the same name.
func (n *Node) CrashAndWipe() {
	n.end(true)
	for _, d := range n.Disks() {
		d.Wipe()
	}
	n.IsNew = true
	harm.Of(n.Cluster).Lose(n.ID, harm.Synced)
	n.Cluster.observer.Note(n.ID, "wiped", "")
	n.Cluster.observer.Wiped(n.ID)
}

// end ends the process; the disk is to follow.
func (n *Node) end(power bool) {
	n.Cluster.observer.Crashed(n.ID, power)
	n.Loop.Kill()
	n.host.Crash(power)
	n.Broker, n.Ready, n.Stopping = nil, false, false
	if power {
		harm.Of(n.Cluster).Lose(n.ID, harm.Unsynced)
	}
}

// ShutDown is a controlled shutdown; done runs in the node's turn when it is over. The process is
// then still to be ended.
func (n *Node) ShutDown(done func()) {
	broker := n.Broker
	n.Stopping = true
	n.Loop.After(0, func() {
		broker.Shutdown(func(error) {
			if n.Broker == broker {
				done()
			}
		})
	})
}

// GroupVersion is the feature that the consumer protocol needs (KIP-848).
const GroupVersion = "group.version"

// firstMetadata is what the operator formats a node with for an older cluster; nil for one of today.
func (n *Node) firstMetadata(version int) []metadata.Record {
	if version == 0 {
		return nil
	}
	records := []metadata.Record{&metadata.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: int16(version)}}
	if metadata.Version(version) >= metadata.VersionELR {
		records = append(records, &metadata.FeatureLevelRecord{Name: controller.FeatureELR, FeatureLevel: 1})
	}
	if !n.Cluster.schedule.Options.HasKafkaDefaults() {
		records = append(records, formerMinISR())
	}
	if n.Cluster.schedule.Options.HasNatives() {
		records = append(records, &metadata.FeatureLevelRecord{Name: GroupVersion, FeatureLevel: 1})
	}
	return append(records, &metadata.FeatureLevelRecord{Name: txn.Version, FeatureLevel: schedule.NewestTxnVersion})
}
