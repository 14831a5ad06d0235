package replica

import (
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
)

// A replica whose log has corrupt records hands its leadership over, and copies the records from
// any other replica. It fetches with two of Kafka's special replica ids, which followers serve too.

const (
	// debuggingReplicaID reads as a consumer does, and so can learn the aborted transactions.
	debuggingReplicaID = -2
	// futureReplicaID reads up to the log end. A leader's corrupt range may lie above the high
	// watermark, and hold it there: followers cannot fetch past the range.
	futureReplicaID = -3
)

const (
	firstRepairBackoff = 200 * time.Millisecond
	mostRepairBackoff  = 10 * time.Second
	repairFetchTimeout = 5 * time.Second
)

// Corruption counts what a broker has found corrupt since it started.
type Corruption struct {
	Found, Repaired int64 // ranges of offsets in its own logs
	RejectedFetches int64 // responses of leaders that had invalid batches
}

// Corruption returns the counts.
func (m *Manager) Corruption() Corruption { return m.corruption }

// repairing is a partition's state while its log has corrupt records.
type repairing struct {
	isRunning bool // an attempt runs, or waits for its backoff
	backoff   time.Duration
	// owesHandOver is true from a finding until the hand-over. The replica hands over once for each
	// finding. Leadership would circle otherwise if all replicas have the same corrupt records.
	owesHandOver bool
}

// onCorruption runs when the log has found corrupt ranges.
func (p *Partition) onCorruption(found int) {
	p.m.corruption.Found += int64(found)
	r := &p.repairing
	r.owesHandOver, r.backoff = true, firstRepairBackoff
	if !r.isRunning {
		r.isRunning = true
		p.m.loop.AfterFunc(0, p.repair)
	}
}

// repair makes one attempt, and schedules the next.
func (p *Partition) repair() {
	r := &p.repairing
	if p.m.stopped || !p.has(CorruptLog) {
		*r = repairing{}
		return
	}
	p.log.AcceptIncompleteProducers(len(p.Replicas()) == 1 && !p.log.Config().HasOwnDefaults)
	if r.owesHandOver && p.handsOverIf(CorruptLog) {
		r.owesHandOver = false
	}
	p.log.Repair(p.fetchCopies, func(repaired int, err error) {
		p.m.corruption.Repaired += int64(repaired)
		if errors.Is(err, storage.ErrNoGoodCopy) && p.isOnline() {
			p.emit(event.RepairFailed, -1, -1, err.Error()+p.waitingClients())
		}
		p.m.loop.AfterFunc(r.backoff, p.repair)
		r.backoff = min(2*r.backoff, mostRepairBackoff)
	})
}

// waitingClients completes the note of a failed repair.
func (p *Partition) waitingClients() string {
	if p.log.Config().HasOwnDefaults && p.log.IsRebuilding() {
		return "; idempotent producers and read_committed consumers wait until these offsets " +
			"are repaired, or removed with lockstepd verify --cut"
	}
	return ""
}

// fetchCopies is a storage.RepairSource.
func (p *Partition) fetchCopies(
	offset int64, readCommitted bool, accept func(storage.RepairCopy) bool, done func(bool),
) {
	var try func(replicas []int32)
	try = func(replicas []int32) {
		if len(replicas) == 0 || p.m.stopped || !p.isOnline() {
			p.m.loop.AfterFunc(0, func() { done(false) })
			return
		}
		b := p.m.broker(replicas[0])
		if b == nil || b.id == p.m.cfg.NodeID || b.addr == "" || !p.m.isAlive(b.id) {
			try(replicas[1:])
			return
		}
		lane, req := p.m.peers.Lane("repair"), p.repairFetch(offset, readCommitted)
		lane.Send(b.addr, req, repairFetchTimeout, func(r *wire.Response, err error) {
			isAccepted := err == nil && accept(fetchedCopy(r))
			if r.Release(); isAccepted {
				done(true)
				return
			}
			try(replicas[1:])
		})
	}
	try(p.Replicas())
}

func (p *Partition) repairFetch(offset int64, readCommitted bool) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.ReplicaState.ID = fetchVersion, futureReplicaID
	req.MaxBytes = p.m.cfg.FetchPartitionMaxBytes
	if readCommitted {
		req.ReplicaState.ID, req.IsolationLevel = debuggingReplicaID, 1
	}
	topic, part := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	part.Partition, part.FetchOffset, part.PartitionMaxBytes = p.id.Index, offset, req.MaxBytes
	topic.TopicID, topic.Partitions = p.topicID, append(topic.Partitions, part)
	req.Topics = append(req.Topics, topic)
	return req
}

// fetchedCopy returns what a response has for its only partition, or nothing after an error.
func fetchedCopy(r *wire.Response) (c storage.RepairCopy) {
	topics := r.Body.(*kmsg.FetchResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 || topics[0].Partitions[0].ErrorCode != 0 {
		return c
	}
	part := &topics[0].Partitions[0]
	c.Batches = part.RecordBatches
	for _, t := range part.AbortedTransactions {
		c.Aborted = append(c.Aborted,
			storage.AbortedTxn{ProducerID: t.ProducerID, FirstOffset: t.FirstOffset})
	}
	return c
}
