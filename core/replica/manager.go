// Package replica is the partitions that this broker hosts: it leads them or follows their leader.
//
// A leader appends what clients produce, serves its followers, knows how far they are, moves the high
// watermark and asks the controller to change the ISR (KIP-497). A follower fetches from the leader,
// truncates where its log diverges (KIP-101, KIP-279, KIP-595) and learns the high watermark.
// Requests that must wait for either are kept here until they can be answered.
//
// Start with two tables: role.go has a replica's roles and their transitions, and impairment.go
// says what a replica does when its disk, its log or its network is not healthy.
package replica

import (
	"time"

	"github.com/lockstep/lockstep/core/buggify"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Config is what a Manager must know of its broker. DefaultConfig has Kafka's values.
type Config struct {
	NodeID int32
	Rack   string
	// RackAware: consumers are sent to a replica in their rack (replica.selector.class).
	RackAware bool
	// InterBrokerListener names the endpoint at which to fetch from other brokers; empty: their first.
	InterBrokerListener string

	ReplicaLagTimeMax      time.Duration // replica.lag.time.max.ms
	FetchWaitMax           time.Duration // replica.fetch.wait.max.ms
	FetchBackoff           time.Duration // replica.fetch.backoff.ms
	FetchTimeout           time.Duration // replica.socket.timeout.ms
	FetchMinBytes          int32         // replica.fetch.min.bytes
	FetchMaxBytes          int32         // replica.fetch.response.max.bytes
	FetchPartitionMaxBytes int32         // replica.fetch.max.bytes
	CheckpointInterval     time.Duration // replica.high.watermark.checkpoint.interval.ms
	RetentionCheckInterval time.Duration // log.retention.check.interval.ms
	InitialTaskDelay       time.Duration // log.initial.task.delay.ms

	// Cleaner is the log.cleaner.* keys that are not a topic's. It is asked again whenever the configuration of brokers changes.
	Cleaner func() storage.CleanerConfig
	// TransactionVerification is transaction.partition.verification.enable: no batch begins a transaction unless its coordinator agrees.
	// It is asked again like Cleaner.
	TransactionVerification func() bool

	// Throttle is what KIP-73 is about.
	Throttle ThrottleConfig

	FastFailover bool // broker.fast.failover.enable: see HurryFollowers
	// FetchSilence is broker.silence.timeout.ms, or 0 if a fetch waits for FetchTimeout. See stall.go.
	FetchSilence time.Duration
	// RetriesAtOnce: after a lost connection only that connection's backoff delays the next fetch.
	RetriesAtOnce bool

	// IsLinkStalled reports whether this broker cannot follow a leader for a stalled link. Nil: never.
	IsLinkStalled func(leader int32) bool

	// VerifiesFetches reports whether the log validates what consumers fetch of a topic. Nil: never.
	VerifiesFetches func(topic string) bool
	CutOffHandOver  bool // leader.cut.off.handover.enable: see mayJoin
	Coordination    bool // replica.coordination.enable: see coordination.go
	Pipelining      bool // replica.fetch.pipelining.enable: see pipeline.go

	// IsBehind reports whether newer metadata is committed than was applied here. Nil: never.
	IsBehind func() bool

	DefaultMinISR int                                     // min.insync.replicas
	TopicMinISR   func(topic string) int                  // the topic's own; nil or below 1: the default
	LogConfig     func(event.Partition) storage.LogConfig // asked again whenever the topic's configuration changes
}

// DefaultConfig is Kafka's defaults.
func DefaultConfig(nodeID int32) Config {
	return Config{
		NodeID:            nodeID,
		ReplicaLagTimeMax: 30 * time.Second, FetchWaitMax: 500 * time.Millisecond, FetchBackoff: time.Second, FetchTimeout: 30 * time.Second,
		FetchMinBytes: 1, FetchMaxBytes: 10 << 20, FetchPartitionMaxBytes: 1 << 20,
		CheckpointInterval: 5 * time.Second, RetentionCheckInterval: 5 * time.Minute, InitialTaskDelay: 30 * time.Second, Cleaner: storage.DefaultCleanerConfig,
		TransactionVerification: func() bool { return true },
		Throttle:                Unthrottled(),
		DefaultMinISR:           1,
		LogConfig:               func(event.Partition) storage.LogConfig { return storage.DefaultLogConfig() },
	}
}

// AlterPartitionSender sends a request to the active controller and calls done once, with its response or why there is none.
type AlterPartitionSender func(req *kmsg.AlterPartitionRequest, done func(*kmsg.AlterPartitionResponse, error))

// Manager owns the partitions of one broker. Everything runs on the broker's loop.
type Manager struct {
	env   *env.Env
	loop  scheduler.Loop
	cfg   Config
	logs  *storage.Manager
	peers *wire.Peers

	brokerEpoch int64
	image       *metadata.Image // the newest applied
	started     bool            // the image has contained our registration
	stopped     bool
	applying    bool         // in Apply
	awaitNews   []*Partition // their high watermarks wait for newer metadata
	failed      error        // why the log directory is offline
	hasUnread   bool         // a log directory could not be read at the start: nobody knows which logs it has
	brokers     []brokerInfo
	corruption  Corruption
	rebuilds    rebuilds

	byID          hosted
	partitions    []*Partition             // by id; the same as byID
	busy          map[event.Partition]bool // a log directory is being made or removed
	creations     creations
	creationQueue creationQueue
	afterDirWork  []func()                            // called when one of them was
	preferred     map[event.Partition]*storage.LogDir // where an administrator wants replicas that are not there yet
	deletedTopics map[[16]byte]deletedTopic           // by id; see noteDeletedTopics

	watchers   map[string]Watcher    // by topic
	onReadable func(event.Partition) // nil: nobody asks
	purgatory  *purgatory
	alter      alterQueue
	assign     assignQueue
	witness    witnessQueue
	settings   settingsQueue
	barriers   barriers
	fetchers   []*fetcher // by leader
	woken      []*delayedFetch
	produces   []*delayedProduce // free
	readPass   uint64            // counts the passes of fetches over their entries
	fetches    []*delayedFetch   // free
	audit      delayedFetch      // see auditIdle
	appends    []*followerAppend // free
	onWoken    func()            // flushWoken, bound once
	ticks      [3]scheduler.Timer
	cleaner    *storage.Cleaner
	verifies   bool // what Config.TransactionVerification said

	onPartitionChange func(*Partition) // nil: the broker has no tiered storage
	resumes           func() bool      // see SetResumes

	parkedFollowers []*delayedFetch        // about one for each other broker
	hurryUntil      scheduler.Instant      // see HurryFollowers
	checkpointDue   bool                   // see noteInheritedCommit
	uncleanEpochs   map[partitionKey]int32 // see noteUncleanElections

	impaired [len(reactions)]bool // the impairments of all its replicas; see hangingdisk.go
	kept     *handover.Kept       // see SetKept

	rooms map[int32]statelimit.Room // of followers; see AdmitProducer

	throttles       throttles
	past            Traffic // of partitions that are gone
	changes         ISRChanges
	stalledFetches  int64
	onLogDirFailure func(error)
	onLogDirOffline func(error)
}

// brokerInfo is what eligibility for the ISR needs of a registered broker, copied out of the image
// because every fetch of a follower outside the ISR asks for it.
type brokerInfo struct {
	id       int32
	epoch    int64
	eligible bool // neither fenced nor shutting down
	addr     network.Addr

	registered *metadata.Broker
}

// NewManager takes over the logs that are open. Nothing is led or followed before Apply.
func NewManager(e *env.Env, cfg Config, logs *storage.Manager, peers *wire.Peers, alter AlterPartitionSender) *Manager {
	m := &Manager{
		rooms: map[int32]statelimit.Room{},
		env:   e, loop: e.Loop, cfg: cfg, logs: logs, peers: peers, brokerEpoch: -1,
		busy:          map[event.Partition]bool{},
		preferred:     map[event.Partition]*storage.LogDir{},
		deletedTopics: map[[16]byte]deletedTopic{},
		uncleanEpochs: map[partitionKey]int32{},
		purgatory:     newPurgatory(e.Loop),
		throttles:     newThrottles(cfg.Throttle),
	}
	m.hasUnread = logs.AnyOffline()
	m.alter.send = alter
	m.alter.init(m, alterRetry, m.alter.flush)
	m.assign.init(m, assignRetry, m.assign.flush)
	m.witness.init(m, witnessPause, m.witness.flush)
	m.settings.init(m, settingsPause, m.settings.flush)
	m.barriers.m = m
	m.onWoken = m.flushWoken
	logs.OnDirFailure(m.onFailure)
	logs.OnGivenUp(m.onGivenUp)
	for _, d := range logs.Dirs() {
		d.OnSpaceChange(func() { m.onSpaceChange(d) })
	}
	m.declareTasks()
	m.every(0, cfg.ReplicaLagTimeMax/2, m.checkISRs)
	m.every(1, cfg.CheckpointInterval, func() {
		if !m.env.Buggify.Fires(buggify.CheckpointSkip) {
			m.logs.Checkpoint(func(error) {}) // see OnDirFailure
		}
	})
	m.every(2, cfg.RetentionCheckInterval, m.deleteOldSegments)
	if t := m.ticks[2]; t != nil && cfg.InitialTaskDelay < cfg.RetentionCheckInterval {
		t.Reset(cfg.InitialTaskDelay) // a broker that is restarted more often than it looks would never delete anything
	}
	m.cleaner = storage.NewCleaner(logs, cfg.Cleaner())
	if cfg.Coordination {
		m.cleaner.Settings = &m.settings
	}
	return m
}

func (m *Manager) every(i int, d time.Duration, f func()) {
	if d <= 0 {
		return
	}
	m.ticks[i] = m.loop.AfterFunc(d, func() {
		m.ticks[i].Reset(d)
		f()
	})
}

// OnLogDirFailure sets who is told that a log directory failed: offline of one of several, failed, once, when the broker cannot go on
// without it. The partitions in it are offline by then.
func (m *Manager) OnLogDirFailure(offline, failed func(error)) {
	m.onLogDirOffline, m.onLogDirFailure = offline, failed
}

// AssignDirsWith sets who carries requests to the active controller, and calls done once, with its response or why there is none.
func (m *Manager) AssignDirsWith(send AssignDirsSender) { m.assign.send = send }

// SetBrokerEpoch is called with the epoch of each successful registration (KIP-903). The image that has the
// registration may have come before.
func (m *Manager) SetBrokerEpoch(epoch int64) {
	m.brokerEpoch = epoch
	if !m.started && m.image != nil {
		m.Apply(m.image, nil)
	}
}

// Shutdown stops fetching and timers and answers all that waits. Logs stay open: they are storage's.
func (m *Manager) Shutdown() {
	if m.stopped {
		return
	}
	m.stopped = true
	m.cleaner.Stop()
	for _, t := range m.ticks {
		if t != nil {
			t.Stop()
		}
	}
	for _, f := range m.fetchers {
		f.stop()
	}
	m.fetchers = nil
	for _, p := range m.partitions {
		p.onShutdown()
	}
	m.alter.stop()
	m.assign.stop()
	m.witness.stop()
	m.settings.stop()
	m.flushWoken()
	m.purgatory.stop()
}

// Partition returns the hosted partition, or nil.
func (m *Manager) Partition(id event.Partition) *Partition { return m.byID.get(id) }

// BrokerAddr is where other brokers reach one; empty if it is not known.
func (m *Manager) BrokerAddr(id int32) network.Addr {
	if b := m.broker(id); b != nil {
		return b.addr
	}
	return ""
}

// Partitions calls f for each hosted partition, by topic and index.
func (m *Manager) Partitions(f func(*Partition)) {
	for _, p := range m.partitions {
		f(p)
	}
}

// LogDirs are the broker's log directories, in the order of log.dirs.
func (m *Manager) LogDirs() []*storage.LogDir { return m.logs.Dirs() }

// Image is the newest image applied, nil before the first.
func (m *Manager) Image() *metadata.Image { return m.image }

// checkISRs is Kafka's isr-expiration task, every half lag: it also looks at the high watermarks,
// because a replica outside the ISR stops holding one back merely by falling behind for too long.
func (m *Manager) checkISRs() {
	if x := m.env.Buggify; x.Fires(buggify.ISRCheckEarly) {
		m.ticks[0].Reset(x.Delay(buggify.ISRCheckEarly, m.cfg.ReplicaLagTimeMax/4))
	}
	if m.env.Buggify.Fires(buggify.RetentionNow) {
		m.deleteOldSegments()
	}
	for _, p := range m.partitions {
		if p.IsLeader() {
			p.maybeShrinkISR()
			p.maybeAdvanceHighWatermark()
		}
	}
}

func (m *Manager) deleteOldSegments() {
	for _, p := range m.partitions {
		if p.isOnline() {
			p.DeleteOldSegments(func() {})
		}
	}
}
