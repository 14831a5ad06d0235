package coordinator

import (
	"errors"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/statelimit"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// Shard is a partition of the topic in one leader epoch of this broker, and its machine.
type Shard struct {
	runtime   *Runtime
	partition *replica.Partition
	machine   Machine
	epoch     int32
	started   bool // its load has begun; see startLoads
	loaded    bool
	gone      bool
	next      int64      // the offset after the last record that the machine has applied
	writing   []deferred // in the order of their offsets and deadlines
	reading   []deferred // in the order of their deadlines; see Await
	expiry    scheduler.Timer
	gauges    []*statelimit.Gauge

	corruption error         // why the load's last read failed, if that was ErrCorrupt
	backoff    time.Duration // before its next read
}

func newShard(r *Runtime, p *replica.Partition) *Shard {
	s := &Shard{runtime: r, partition: p, epoch: p.LeaderEpoch(), next: p.Log().LogStartOffset()}
	s.machine = r.cfg.NewMachine(s)
	return s
}

// Machine is the shard's state.
func (s *Shard) Machine() Machine { return s.machine }

// Partition is the index of the topic's partition.
func (s *Shard) Partition() int32 { return s.partition.ID().Index }

// Epoch is the leader epoch, which is the coordinator's epoch.
func (s *Shard) Epoch() int32 { return s.epoch }

// HighWatermark is the offset below which the records are committed.
func (s *Shard) HighWatermark() int64 { return s.partition.HighWatermark() }

// Applied is the offset after the last applied record. In ReplayMarker that record is the marker.
func (s *Shard) Applied() int64 { return s.next }

// Loop has the time and timers of the machine.
func (s *Shard) Loop() scheduler.Loop { return s.runtime.env.Loop }

// Transaction is what records are part of. Guard is that of replica.Manager.StartVerification, if it gave one.
type Transaction struct {
	ProducerID    int64
	ProducerEpoch int16
	Guard         storage.Guard
}

// Append appends records as one batch, has the machine apply them at once, and calls answer when they are committed, with nil, or
// when nobody knows whether they ever will be: NOT_COORDINATOR if the leader epoch ended, COORDINATOR_NOT_AVAILABLE if it took too
// long; then the machine has applied them all the same, and they may be committed yet. answer never runs within the call; it may be nil.
// Without records it waits for the earlier ones, and for no witness.
//
// An error means that nothing was appended nor applied: COORDINATOR_NOT_AVAILABLE while the ISR is below
// min.insync.replicas, NOT_COORDINATOR, or the log's own: MESSAGE_TOO_LARGE, INVALID_PRODUCER_EPOCH and its like.
func (s *Shard) Append(records []Record, answer func(error)) error {
	return s.append(records, nil, answer)
}

// AppendToTransaction is Append of records that count when the transaction is committed.
func (s *Shard) AppendToTransaction(t Transaction, records []Record, answer func(error)) error {
	return s.append(records, &t, answer)
}

func (s *Shard) append(records []Record, t *Transaction, answer func(error)) error {
	if s.gone {
		return kerr.NotCoordinator
	}
	if len(records) == 0 {
		s.Await(AllApplied, NoWitness, answer)
		return nil
	}
	s.checkAppend()
	now := s.Loop().UnixMilli()
	entry := replica.ProduceEntry{Batch: build(records, t, now, s.runtime.cfg.Codec)}
	if t != nil {
		entry.Guard = t.Guard
	}
	info, err := s.partition.Append(entry)
	if err != nil {
		return coordinatorError(err)
	}
	producer := Transaction{ProducerID: record.NoProducerID, ProducerEpoch: -1}
	if t != nil {
		producer = *t
	}
	for i, r := range records {
		s.machine.Replay(Replayed{
			Record: r, Offset: info.FirstOffset + int64(i), Timestamp: now, ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch,
		})
	}
	s.applied(info.NextOffset)
	s.awaitWrite(answer)
	return nil
}

func build(records []Record, t *Transaction, now int64, codec record.Codec) record.Batch {
	o := record.BatchOptions{Codec: codec, LeaderEpoch: -1, ProducerID: record.NoProducerID, BaseTimestamp: now}
	if t != nil {
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = t.ProducerID, t.ProducerEpoch, -1, true
	}
	const usualOverhead = 12 // of a record; the batch grows if that is too little
	size := record.HeaderSize
	for _, r := range records {
		size += usualOverhead + len(r.Key) + len(r.Value)
	}
	b := record.NewBuilder(make([]byte, 0, size), o)
	for _, r := range records {
		b.Append(now, r.Key, r.Value)
	}
	return b.Build()
}

// AppendMarker ends a transaction, of that transaction.version, in this partition: see Append. A marker of a transaction that is over
// already does no harm.
func (s *Shard) AppendMarker(marker record.Batch, version int16, answer func(error)) error {
	if s.gone {
		return kerr.NotCoordinator
	}
	s.checkAppend()
	info, err := s.partition.Append(replica.ProduceEntry{Batch: marker, TransactionVersion: version})
	if err != nil {
		return coordinatorError(err)
	}
	s.applied(info.NextOffset)
	if m, ok := record.ParseMarker(marker); ok {
		s.machine.ReplayMarker(marker.ProducerID(), marker.ProducerEpoch(), m.Commit)
	}
	s.awaitWrite(answer)
	return nil
}

func (s *Shard) applied(next int64) {
	s.next = next
	for _, g := range s.gauges {
		g.Touch()
	}
}

func (s *Shard) unload() {
	s.gone = true
	if s.expiry != nil {
		s.expiry.Stop()
	}
	if s.loaded {
		s.runtime.emit(event.CoordinatorUnloaded, s.partition, -1)
	}
	s.machine.Unloaded()
	for _, g := range s.gauges {
		g.Close()
	}
	for q := s.oldest(); q != nil; q = s.oldest() {
		pop(q)(kerr.NotCoordinator)
	}
}

// coordinatorError is what a client of a coordinator is told when its partition refuses an append.
func coordinatorError(err error) error {
	if errors.Is(err, storage.ErrOffline) {
		return kerr.NotCoordinator
	}
	switch err {
	case kerr.NotEnoughReplicas, kerr.UnknownTopicOrPartition, kerr.RequestTimedOut:
		return kerr.CoordinatorNotAvailable
	case kerr.NotLeaderForPartition, kerr.KafkaStorageError, kerr.FencedLeaderEpoch:
		return kerr.NotCoordinator
	}
	return err
}
