package core

import (
	"math"

	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/share"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/core/storage"
)

// Measure is a node's state in numbers, for monitoring. The loop fills it in and keeps no reference
// to it.
type Measure struct {
	Node        int32
	Connections map[string]int // by listener
	APIs        []api.Meter
	Errors      []api.ErrorCount

	// Of the metadata log. Leader and Vote are -1 if there is none, State is as event.RaftBecame has it.
	State                 string
	Leader, Vote          int32
	Epoch                 int32
	HighWatermark, LogEnd int64
	Raft                  raft.Meter

	IsBroker, IsController, IsActive bool

	// Of a broker.
	Traffic    replica.Traffic
	ISRChanges replica.ISRChanges
	Throttled  replica.ThrottledRates
	Partitions []PartitionMeasure // that it has a replica of
	Groups     []group.Progress   // that it coordinates
	Shares     share.Meter
	Corruption replica.Corruption
	// StalledTxnDisconnects: see transaction.stalled.disconnect.ms.
	StalledTxnDisconnects int64
	// UncleanElections are those that this controller decided. Leaderless are the partitions
	// without a leader, as the active controller knows.
	UncleanElections int64
	Leaderless       []PartitionMeasure
	EarlyFences      controller.EarlyFences
	// StalledFetches are the fetches of this broker's followers that timed out.
	StalledFetches int64
	FetchWindows   map[int32]int    // the most fetches in flight, by leader
	HandOvers      map[string]int64 // that this controller accepted, by reason
	Demotions      int64            // of brokers whose disk hung, by this controller
	Disks          []DiskMeasure
	ClientState    StateUsage // zero if the node has no limit

	FailedAuthentications map[string]int64 // by listener
	CertificateExpiry     map[string]int64 // Unix ms, by listener with TLS
	TruststoreExpiry      map[string]int64 // likewise, of the trusted certificate that expires next
	Denials               int64            // resources that the authorizer has denied to requests
	LogDirs               []LogDirMeasure  // of a broker
	// ShareGroups are the share partitions whose state this broker coordinates.
	ShareGroups []sharestate.Progress
	// OmittedGroups and OmittedShareGroups count the groups that exceeded MeasureWithin's limit.
	OmittedGroups, OmittedShareGroups int
	// ActiveBrokers and FencedBrokers count registered brokers, on the active controller.
	ActiveBrokers, FencedBrokers int
	// Remote is nil without tiered storage.
	Remote *RemoteMeasure
	// ClockSkewMs is how far the machine's wall clock is ahead of the other nodes'; 0 if unknown.
	ClockSkewMs  int64
	IsClockWrong bool // by more than clock.max.skew.ms

	// BrokerState has Kafka's numbers; see brokerState.
	BrokerState int
	// Endpoint is the broker's first advertised listener. It is zero unless the broker is unfenced.
	Endpoint metadata.Endpoint
}

// LogDirMeasure is the state of a log directory.
type LogDirMeasure struct {
	Path          string
	Offline, Full bool
	Scrub         storage.ScrubMeter
}

// PartitionMeasure is a replica in numbers.
type PartitionMeasure struct {
	ID                         event.Partition
	InTopic                    int // partitions that its topic has
	Leads                      bool
	IsPreferred                bool // the leader is the preferred one
	Replicas, ISR              int
	MinISR                     int
	Start, HighWatermark, Size int64
	Traffic                    replica.Traffic
	CorruptOffsets             int64 // that the replica cannot read until they are repaired
	Lag                        int64 // see replica.Partition.Lag

	// Only on the leader.
	LastStableOffsetLag int64 // offsets between the last stable offset and the high watermark
	HasLateTransaction  bool
	RemovalsWait        bool // its tombstones and markers, for a replica outside the ISR
}

// lateTransactionMarginMs is how long after transaction.max.timeout.ms an open transaction counts
// as late (KIP-664).
const lateTransactionMarginMs = 5 * 60 * 1000

// Measure measures the node. A node that has not opened its logs yet has little to tell.
func (b *Broker) Measure() *Measure {
	m := b.measureNode()
	if b.replicas != nil {
		m.Groups = b.groups.Progress()
		m.ShareGroups, _ = b.shareState.Progress(math.MaxInt)
	}
	return m
}

// MeasureWithin is Measure with at most limit partitions of consumer groups, and as many of share
// groups. Clients decide how many there are, and the loop has to copy each one.
func (b *Broker) MeasureWithin(limit int) *Measure {
	m := b.measureNode()
	if b.replicas != nil {
		m.Groups, m.OmittedGroups = b.groups.ProgressWithin(limit)
		m.ShareGroups, m.OmittedShareGroups = b.shareState.Progress(limit)
	}
	return m
}

// measureNode measures everything but groups.
func (b *Broker) measureNode() *Measure {
	m := &Measure{Node: b.cfg.NodeID, Leader: -1, Vote: -1, IsBroker: b.cfg.Broker, IsController: b.cfg.Controller}
	if b.quorum != nil {
		m.State, m.Raft, m.Vote = b.quorum.State(), b.quorum.Meter(), b.quorum.Vote()
		m.Leader, m.Epoch = b.quorum.LeaderAndEpoch()
		m.HighWatermark, m.LogEnd = b.quorum.HighWatermark(), b.quorum.Log().LogEndOffset()
	}
	if b.server != nil {
		m.Connections, m.APIs = b.server.Connections(), b.server.Meters()
		m.Errors, m.StalledTxnDisconnects = b.server.Errors(), b.server.StalledTxnDisconnects()
		m.FailedAuthentications, m.Denials = b.server.FailedAuthentications(), b.server.Denials()
	}
	if b.tier != nil {
		m.Remote = b.tier.Measure()
	}
	if b.clock != nil {
		m.ClockSkewMs, m.IsClockWrong = b.clock.Skew(), b.clock.IsWrong()
	}
	m.ClientState = b.env.State.Usage()
	m.Disks, m.BrokerState = b.measureDisks(), b.brokerState()
	m.CertificateExpiry, m.TruststoreExpiry = b.certificateExpiry()
	if b.controller != nil {
		m.UncleanElections = b.controller.UncleanElections()
		m.EarlyFences = b.controller.EarlyFences()
		m.HandOvers = b.controller.HandOvers()
		m.Demotions = b.controller.Demotions()
	}
	if b.controller != nil && b.controller.Active() {
		m.IsActive = true
		m.ActiveBrokers, m.FencedBrokers = b.countBrokers()
		b.Image().Partitions(func(p *metadata.Partition) bool {
			if p.Leader == metadata.NoLeader {
				m.Leaderless = append(m.Leaderless, b.measureMetadata(p))
			}
			return true
		})
	}
	if b.replicas != nil {
		m.Traffic, m.ISRChanges = b.replicas.Traffic(), b.replicas.ISRChanges()
		m.StalledFetches = b.replicas.StalledFetches()
		m.FetchWindows = b.replicas.FetchWindows()
		if r := b.Image().Broker(m.Node); b.ready && r != nil && !r.Fenced && len(r.Endpoints) > 0 {
			m.Endpoint = r.Endpoints[0]
		}
		for _, d := range b.dirs {
			m.LogDirs = append(m.LogDirs, LogDirMeasure{
				Path: d.Path, Offline: !d.IsOnline(), Full: d.IsFull(), Scrub: d.ScrubMeter(),
			})
		}
		m.Corruption = b.replicas.Corruption()
		m.Throttled, m.Shares = b.replicas.ThrottledRates(), b.shares.Meter()
		b.replicas.Partitions(func(p *replica.Partition) { m.Partitions = append(m.Partitions, b.measurePartition(p)) })
	}
	return m
}

func (b *Broker) brokerState() int {
	const starting, running, pendingControlledShutdown, shuttingDown = 1, 3, 6, 7
	switch {
	case b.lifecycle != nil && b.lifecycle.released != nil:
		return pendingControlledShutdown
	case b.stopping:
		return shuttingDown
	case b.ready:
		return running
	}
	return starting
}

func (b *Broker) measureMetadata(p *metadata.Partition) PartitionMeasure {
	m := PartitionMeasure{ID: p.Key(), Replicas: len(p.Replicas), ISR: len(p.ISR), IsPreferred: p.Leader == p.Replicas[0]}
	if t := b.Image().Topic(p.Topic); t != nil {
		m.InTopic = len(t.Partitions)
	}
	return m
}

func (b *Broker) measurePartition(p *replica.Partition) (m PartitionMeasure) {
	if reg := b.Image().Partition(p.ID()); reg != nil {
		m = b.measureMetadata(reg)
	}
	m.ID, m.Leads, m.MinISR, m.Traffic = p.ID(), p.IsLeader(), p.MinISR(), p.Traffic()
	if m.Leads {
		m.ISR = len(p.ISR()) // newer
	}
	if log := p.Log(); log != nil {
		m.Start, m.HighWatermark, m.Size = log.LogStartOffset(), log.HighWatermark(), log.Size()
		m.Lag = p.Lag()
		for _, r := range log.CorruptRanges() {
			m.CorruptOffsets += r.To - r.From
		}
		if m.Leads {
			lateBefore := b.env.Loop.UnixMilli() - int64(b.cfg.Transactions.MaxTimeoutMs) -
				lateTransactionMarginMs
			m.LastStableOffsetLag = m.HighWatermark - log.LastStableOffset()
			m.HasLateTransaction = log.HasTransactionIdleSince(lateBefore)
			m.RemovalsWait = p.RemovalsWait()
		}
	}
	return m
}

func (b *Broker) countBrokers() (active, fenced int) {
	b.Image().Brokers(func(r *metadata.Broker) bool {
		if r.Fenced {
			fenced++
		}
		return true
	})
	return b.Image().NumBrokers() - fenced, fenced
}

func (b *Broker) certificateExpiry() (own, trusted map[string]int64) {
	own, trusted = map[string]int64{}, map[string]int64{}
	for _, s := range b.secured {
		if s.ends != 0 {
			own[s.listener] = s.ends
		}
		if s.caEnds != 0 {
			trusted[s.listener] = s.caEnds
		}
	}
	return own, trusted
}
