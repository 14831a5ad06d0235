package replica

import (
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Partition is this broker's replica of a partition. It has one Role, and may have Impairments.
type Partition struct {
	m       *Manager
	id      event.Partition
	topicID [16]byte
	log     *storage.Log // nil until opened
	role    Role
	isNew   bool // it has no log yet, in no directory but perhaps one that failed since the start

	readPass  uint64 // Manager.readPass when a fetch last read records here
	emptyRead emptyRead

	reg            *metadata.Partition // the newest registration accepted; taken on once the log is open
	leaderID       int32               // taken on; -1: none
	leaderEpoch    int32               // Invariant: never goes back
	partitionEpoch int32               // Invariant: never goes back
	minISR         int                 // effective
	seenLEO        int64               // the log end offset that the leader has acted upon
	isAwaitingNews bool                // see awaitsNews

	followsKafka bool // the last leader does not coordinate; see removal.go

	lead    *leader // Invariant: nil unless the role is Leader
	watcher Watcher // nil: nobody's business
	follow  following
	remote  RemoteLog      // nil: the topic has no tiered storage
	markers MarkerRepeater // nil: likewise

	offloadable offloadable

	produces        produceList    // wait for the high watermark
	consumerFetches fetchList      // wait for the high watermark
	followerFetches fetchList      // wait for the log end offset
	idle            []*member      // of sessions; see idle.go
	preparing       []*preparation // wait to be appended, in order
	held            bool           // all batches wait but this broker's own
	holds           int            // how often they had to
	move            *move          // to another log directory; nil: none
	deletions       []*deletion    // wait for the replicas' log starts
	roundWaits      []*roundWait
	due             dueDeletions

	repairing repairing
	traffic   Traffic
	throttled throttled

	event        event.Event // the latest
	onOwnWritten func(error) // bound at its first use
}

func newPartition(m *Manager, id event.Partition, topicID [16]byte) *Partition {
	p := &Partition{m: m, id: id, topicID: topicID, leaderID: -1, leaderEpoch: -1, partitionEpoch: -1, minISR: 1, watcher: m.watchers[id.Topic]}
	p.follow.init(p)
	return p
}

// ID names the partition.
func (p *Partition) ID() event.Partition { return p.id }

// TopicID is the incarnation of the topic that this is a partition of.
func (p *Partition) TopicID() [16]byte { return p.topicID }

// Leader is the leader's id as far as this replica took it on; -1 if none.
func (p *Partition) Leader() int32 { return p.leaderID }

// LeaderEpoch is the leader epoch that this replica took on; -1 before the first.
func (p *Partition) LeaderEpoch() int32 { return p.leaderEpoch }

// PartitionEpoch is the newest partition epoch known, from metadata or from AlterPartition.
func (p *Partition) PartitionEpoch() int32 { return p.partitionEpoch }

// Replicas is the assignment, preferred leader first.
func (p *Partition) Replicas() []int32 {
	if p.reg == nil {
		return nil
	}
	return p.reg.Replicas
}

// ISR is the committed ISR as the leader knows it, sorted; nil unless leading.
func (p *Partition) ISR() []int32 {
	if p.lead == nil {
		return nil
	}
	return p.lead.isr.committed
}

// MaximalISR is what the high watermark waits for: the ISR with a pending addition; nil unless leading.
func (p *Partition) MaximalISR() []int32 {
	if !p.IsLeader() {
		return nil
	}
	return p.lead.isr.maximal()
}

// Log is nil until it is open.
func (p *Partition) Log() *storage.Log { return p.log }

// FutureLog is the copy that is being made in another log directory; nil if there is none.
func (p *Partition) FutureLog() *storage.Log {
	if p.move == nil {
		return nil
	}
	return p.move.future
}

// HighWatermark is -1 until the log is open.
func (p *Partition) HighWatermark() int64 {
	if p.log == nil {
		return unknownOffset
	}
	return p.log.HighWatermark()
}

// RemoteLEO is the log end offset of another replica as its fetches tell the leader; -1 if unknown.
func (p *Partition) RemoteLEO(id int32) int64 {
	if !p.IsLeader() {
		return unknownOffset
	}
	if f := p.lead.follower(id); f != nil {
		return f.logEndOffset
	}
	return unknownOffset
}

// Lag is by how many offsets a follower's log ends before the high watermark in the leader's last
// response. It is 0 in other roles, and before the first response of a leader epoch.
func (p *Partition) Lag() int64 {
	if p.role != Follower {
		return 0
	}
	return max(p.follow.leaderHW-p.log.LogEndOffset(), 0)
}

// MinISR is min.insync.replicas, at most the replication factor.
func (p *Partition) MinISR() int { return p.minISR }

// IsUnderMinISR reports whether the committed ISR is smaller than MinISR; false unless leading.
func (p *Partition) IsUnderMinISR() bool {
	return p.IsLeader() && len(p.lead.isr.committed) < p.minISR
}

func (p *Partition) currentLeader() wire.Leader {
	if p.role == Removed {
		return p.m.leaderOf(p.id)
	}
	return wire.Leader{ID: p.leaderID, Epoch: p.leaderEpoch}
}

// apply takes a registration from the image. It is taken on at once, or when the log is open.
func (p *Partition) apply(reg *metadata.Partition) {
	if reg.LeaderEpoch < p.leaderEpoch || reg.PartitionEpoch < p.partitionEpoch {
		return // we are ahead: an AlterPartition response told us more than this image knows
	}
	p.reg = reg
	p.refreshMinISR()
	if p.isOnline() {
		p.takeOn()
		p.freeSpace()
	}
	p.m.assign.submit(p)
	if p.move != nil {
		p.move.poke()
	}
}

// refreshMinISR does not count the replicas that a reassignment adds: a partition with fewer
// replicas than min.insync.replicas would reject acks=all during the whole copy.
//
// They count while there is an ELR, because the controller counts them. Counter-example: 1 grows to
// 1,2,3. Broker 2 joins the ISR, drops out, and stays eligible. 1 commits a record and dies, and 2
// leads without it. isAheadOfSettings covers the time until the leader knows the ELR.
func (p *Partition) refreshMinISR() {
	replicas := len(p.reg.Replicas)
	if len(p.reg.ELR) == 0 {
		replicas -= len(p.reg.Adding)
	}
	p.minISR = effectiveMinISR(p.m.MinISROf(p.id.Topic), replicas)
}

// onConfigChanged re-reads the topic's configuration. A lower min.insync.replicas may let the high watermark go on.
func (p *Partition) onConfigChanged() {
	if p.reg != nil {
		p.refreshMinISR()
	}
	p.refreshThrottled()
	if p.isOnline() {
		p.log.SetConfig(p.confirmedConfig())
		p.freeSpace()
		p.tellChanged()
	}
	if p.IsResuming() && !p.log.Config().Tiered {
		p.Lead()
	}
	if p.IsLeader() {
		p.maybeAdvanceHighWatermark()
	}
}

// onLogOpen gets the log from storage: new, or from before a restart with the high watermark that was checkpointed. One from
// before a restart was opened without knowing the topic's configuration, which only the image has.
func (p *Partition) onLogOpen(l *storage.Log) {
	p.useLog(l)
	p.become(NoLeader)
	l.SetConfig(p.m.cfg.LogConfig(p.id))
	p.refreshThrottled()
	if p.reg != nil {
		p.takeOn()
		p.m.assign.submit(p)
	}
	p.resumeMove()
}

// takeOn becomes what the registration says.
func (p *Partition) takeOn() {
	p.activateIdle()
	reg := p.reg
	p.assert(reg.LeaderEpoch >= p.leaderEpoch, "the leader epoch goes back")
	p.assert(reg.PartitionEpoch >= p.partitionEpoch, "the partition epoch goes back")
	newEpoch := reg.LeaderEpoch > p.leaderEpoch
	isElected := reg.Leader == p.m.cfg.NodeID
	if p.role == Resuming && (newEpoch || !isElected) {
		p.become(NoLeader)
	}
	switch {
	case p.role == Resuming:
		p.partitionEpoch = reg.PartitionEpoch
	case isElected && newEpoch && p.mayLackRemoteRecords(reg):
		p.becomeFollower(reg) // it resumes
	case isElected && (newEpoch || !p.IsLeader()):
		p.becomeLeader(reg)
	case isElected:
		p.updateISR(reg)
	case newEpoch || p.IsLeader() || reg.Leader != p.leaderID:
		p.becomeFollower(reg)
	default:
		p.partitionEpoch = reg.PartitionEpoch // the fetchers go on: only the ISR or the assignment changed
	}
	p.checkRole()
	p.tellChanged()
}

// refusal is why this replica does not serve as leader now.
func (p *Partition) refusal() error {
	switch p.role {
	case Offline:
		return kerr.KafkaStorageError
	case Removed:
		return p.m.notHosted(p.id) // deleted, or moved to other brokers
	}
	return kerr.NotLeaderForPartition
}

// failWaiting answers every produce that waits with err, also for its batch to be prepared, and has every waiting fetch look again.
func (p *Partition) failWaiting(err error) {
	for _, x := range p.preparing {
		x.w.settle(err)
	}
	for w := p.produces.first; w != nil; w = p.produces.first {
		w.settle(err)
	}
	p.failDeletions(err)
	p.failRoundWaits()
	p.tellReadable()
	p.consumerFetches.wakeAll()
	p.followerFetches.wakeAll()
}

// noEpoch is the leader epoch of who does not say which it knows.
const noEpoch = -1

// serving checks that this replica may answer as leader for a client or follower that knows epoch, or noEpoch.
//
// Who lags behind us must not be answered (KIP-320): a fetch sent in the old epoch, delivered late, would move the high
// watermark by an offset that means other records now (KAFKA-7395). Who is ahead of us knows a leader that we do not.
func (p *Partition) serving(epoch int32) error {
	switch {
	case p.role == Offline:
		return kerr.KafkaStorageError
	case epoch != noEpoch && epoch < p.leaderEpoch:
		return kerr.FencedLeaderEpoch
	case epoch > p.leaderEpoch:
		return kerr.UnknownLeaderEpoch
	case !p.IsLeader() || p.turnsClientsAway():
		return kerr.NotLeaderForPartition
	}
	return nil
}

func (p *Partition) emit(kind event.Kind, peer int32, offset int64, note string) {
	e := &p.event
	e.Kind, e.Partition, e.TopicID, e.Peer, e.Epoch, e.Offset, e.Note = kind, p.id, p.topicID, peer, p.leaderEpoch, offset, note
	p.m.env.Event.Emit(e)
}

func contains(sortedIDs []int32, id int32) bool {
	_, found := slices.BinarySearch(sortedIDs, id)
	return found
}

// MinISROf is min.insync.replicas as it holds for a topic, not bounded by its replicas.
func (m *Manager) MinISROf(topic string) int {
	if m.cfg.TopicMinISR != nil {
		if n := m.cfg.TopicMinISR(topic); n > 0 {
			return n
		}
	}
	return m.cfg.DefaultMinISR
}
