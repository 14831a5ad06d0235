package client

import (
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/lockstep/lockstep/sim/internal/outage"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The bytes of the sentry's large records, and of the name in its large admin changes. Both exceed
// an Ethernet frame.
const (
	largeRecord = 4200
	largeName   = 1600
)

// adminPatience is how long an admin change insists on one broker, though any broker can take it.
const adminPatience = 5 * time.Second

// addLanes pairs each leader with coordinators on other brokers. In three racks, the distance 3 is
// a link within a rack, which no follower uses.
func (s *sentry) addLanes() {
	small, large := s.data.partitions[:len(s.brokers)], s.data.partitions[len(s.brokers):]
	for i, p := range small {
		s.addWrite(outage.Write, p, "v")
		s.addFetch(p)
		s.addShareAck(p, s.shares.partitions[(i+1+i%2*2)%len(s.shares.partitions)])
		s.addAdminChange(small, i)
	}
	for _, p := range large {
		s.addWrite(outage.LargeWrite, p, strings.Repeat("v", largeRecord))
	}
	for i, home := range s.txnLog.partitions {
		s.addTransaction(home, small[(i+2)%len(small)], small[(i+3)%len(small)])
	}
	for _, home := range s.offsets.partitions {
		s.addGroups(home)
	}
}

// nameAt returns a name that a partition of an internal topic coordinates.
func nameAt(home *partition, prefix string, key func(name string) string) string {
	for i := 0; ; i++ {
		if name := prefix + strconv.Itoa(i); home.topic.home(key(name)) == home {
			return name
		}
	}
}

func asKey(name string) string { return name }

func (s *sentry) unixMilli() int64 { return s.all.cluster.UnixMilli(s.brokers[0]) }

func (s *sentry) produce(p *partition, values ...string) *kmsg.ProduceRequest {
	return ProduceOne(p.ID, -1, s.Timeout, s.unixMilli(), values)
}

func produceCode(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode }

func (s *sentry) addWrite(op outage.Operation, p *partition, value string) {
	l := s.addLane(op, p.ID.String())
	l.attempt = func() { request(l, p, s.produce(p, value), produceCode, l.succeed) }
}

// addFetch reads what has been committed since the last round.
func (s *sentry) addFetch(p *partition) {
	l, offset := s.addLane(outage.Fetch, p.ID.String()), int64(0)
	l.attempt = func() {
		req := FetchOne(p.ID)
		req.Topics[0].Partitions[0].FetchOffset = offset
		request(l, p, req, func(r *kmsg.FetchResponse) int16 {
			if r.ErrorCode != 0 {
				return r.ErrorCode
			}
			part := &r.Topics[0].Partitions[0]
			offset = max(offset, part.HighWatermark)
			return part.ErrorCode
		}, l.succeed)
	}
}

// addAdminChange alters a quota through the leader of a partition. Each request is large, and in
// each round so is one lane's metadata record.
func (s *sentry) addAdminChange(via []*partition, index int) {
	name := schedule.Sentry + "-" + strconv.Itoa(index)
	l, at, rate := s.addLane(outage.AdminChange, name), index, 1<<30
	l.attempt = func() {
		w, changed, absent := l.wait(), name, name+strings.Repeat("-", largeName)
		if l.Loop.Now().Sub(w.From) > adminPatience {
			at++
		}
		if int(time.Duration(w.From)/s.o.Interval)%len(via) == index {
			changed = absent + "+"
		}
		rate++
		req := kmsg.NewPtrAlterClientQuotasRequest()
		req.Version, req.Entries = 1, []kmsg.AlterClientQuotasRequestEntry{
			quotaChange(changed, rate), quotaChange(absent, 0),
		}
		request(l, via[at%len(via)], req, func(r *kmsg.AlterClientQuotasResponse) int16 {
			return r.Entries[0].ErrorCode
		}, l.succeed)
	}
}

// quotaChange sets the quota of a client id, or removes it if the rate is 0.
func quotaChange(client string, rate int) kmsg.AlterClientQuotasRequestEntry {
	return kmsg.AlterClientQuotasRequestEntry{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: &client}},
		Ops: []kmsg.AlterClientQuotasRequestEntryOp{
			{Key: "consumer_byte_rate", Value: float64(rate), Remove: rate == 0},
		},
	}
}

// txnLoop is a lane that commits transactions over several partitions.
type txnLoop struct {
	*lane
	home       *partition
	id         string
	partitions []*partition
	who        identity
	isClean    bool // the last transaction has ended, so the identity is valid
}

// SentryTxnTimeout is the transaction.timeout.ms of the sentry.
const SentryTxnTimeout = time.Minute

func (s *sentry) addTransaction(home *partition, partitions ...*partition) {
	t := &txnLoop{home: home, id: nameAt(home, "sentry-", asKey), partitions: partitions}
	t.lane = s.addLane(outage.Transaction, t.id)
	t.resumes, t.attempt = true, t.initialize
}

func (t *txnLoop) initialize() {
	if t.isClean {
		t.write(0)
		return
	}
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version, req.TransactionalID = 4, &t.id
	req.TransactionTimeoutMillis = int32(SentryTxnTimeout.Milliseconds())
	request(t.lane, t.home, req, func(r *kmsg.InitProducerIDResponse) int16 {
		t.who = identity{r.ProducerID, r.ProducerEpoch}
		return r.ErrorCode
	}, func() { t.write(0) })
}

// write writes to the partitions from the i-th on. Each transaction has a new epoch (KIP-890).
func (t *txnLoop) write(i int) {
	if t.isClean = false; i == len(t.partitions) {
		t.commit()
		return
	}
	p, now := t.partitions[i], t.unixMilli()
	b := record.NewBuilder(nil, record.BatchOptions{
		LeaderEpoch: -1, ProducerID: t.who.id, ProducerEpoch: t.who.epoch, Transactional: true,
	})
	b.Append(now, nil, []byte("t"))
	req := t.produce(p, "")
	req.Version, req.TransactionID, req.Topics[0].Partitions[0].Records = 12, &t.id, b.Build()
	request(t.lane, p, req, produceCode, func() { t.write(i + 1) })
}

func (t *txnLoop) commit() {
	req := kmsg.NewPtrEndTxnRequest()
	req.Version, req.TransactionalID, req.Commit = 5, t.id, true
	req.ProducerID, req.ProducerEpoch = t.who.id, t.who.epoch
	request(t.lane, t.home, req, func(r *kmsg.EndTxnResponse) int16 {
		t.who, t.isClean = identity{r.ProducerID, r.ProducerEpoch}, r.ErrorCode == 0
		return r.ErrorCode
	}, t.succeed)
}

// shareLoop is a lane that acquires one record and accepts it. It first writes all records that it
// will need, so it does not depend on later writes.
type shareLoop struct {
	*lane
	partition, home *partition // of the records, and of their state
	group, member   string
	isPrepared      bool
	epoch           int32 // of the share session; 0 after a failure
}

func (s *sentry) addShareAck(p, home *partition) {
	x := &shareLoop{partition: p, home: home, member: "sentry" + strconv.Itoa(int(p.ID.Index))}
	x.lane = s.addLane(outage.ShareAck, p.ID.String())
	x.attempt = func() {
		if x.isPrepared {
			x.acquire()
		} else {
			x.prepare()
		}
	}
}

func (x *shareLoop) prepare() {
	rounds := int(x.all.schedule.Options.For / x.o.Interval)
	req, first := x.produce(x.partition, make([]string, 2*rounds+20)...), int64(0)
	request(x.lane, x.partition, req, func(r *kmsg.ProduceResponse) int16 {
		first = r.Topics[0].Partitions[0].BaseOffset
		return produceCode(r)
	}, func() { x.startAt(first) })
}

func (x *shareLoop) startAt(offset int64) {
	index := x.partition.ID.Index
	x.group = nameAt(x.home, x.member+"-", func(group string) string {
		return sharestate.Key{Group: group, Topic: x.data.id, Partition: index}.String()
	})
	req := kmsg.NewPtrAlterShareGroupOffsetsRequest()
	req.GroupID, req.Topics = x.group, []kmsg.AlterShareGroupOffsetsRequestTopic{{
		Topic: x.data.name,
		Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{
			{Partition: index, StartOffset: offset},
		},
	}}
	request(x.lane, x.offsets.home(x.group), req, func(r *kmsg.AlterShareGroupOffsetsResponse) int16 {
		if r.ErrorCode != 0 {
			return r.ErrorCode
		}
		return r.Topics[0].Partitions[0].ErrorCode
	}, func() {
		x.isPrepared = true
		x.acquire()
	})
}

func (x *shareLoop) acquire() {
	epoch, offset := x.epoch, int64(0)
	x.epoch = 0
	req := kmsg.NewPtrShareFetchRequest()
	req.Version, req.GroupID, req.MemberID, req.ShareSessionEpoch = 2, &x.group, &x.member, epoch
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = 100, 1, 1
	req.MaxRecords, req.BatchSize, req.ShareAcquireMode = 1, 1, 1
	req.Topics = []kmsg.ShareFetchRequestTopic{{
		TopicID:    x.data.id,
		Partitions: []kmsg.ShareFetchRequestTopicPartition{{Partition: x.partition.ID.Index}},
	}}
	request(x.lane, x.partition, req, func(r *kmsg.ShareFetchResponse) (code int16) {
		offset, code = acquiredOffset(r)
		return code
	}, func() { x.accept(offset, epoch+1) })
}

// acquiredOffset treats a response without a record as a timeout.
func acquiredOffset(r *kmsg.ShareFetchResponse) (offset int64, code int16) {
	if r.ErrorCode != 0 {
		return 0, r.ErrorCode
	}
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode != 0 {
				return 0, p.ErrorCode
			}
			if len(p.AcquiredRecords) > 0 {
				return p.AcquiredRecords[0].FirstOffset, 0
			}
		}
	}
	return 0, kerr.RequestTimedOut.Code
}

type acknowledgementBatch = kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch

func (x *shareLoop) accept(offset int64, epoch int32) {
	req := kmsg.NewPtrShareAcknowledgeRequest()
	req.Version, req.GroupID, req.MemberID, req.ShareSessionEpoch = 2, &x.group, &x.member, epoch
	req.Topics = []kmsg.ShareAcknowledgeRequestTopic{{
		TopicID: x.data.id,
		Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{
			Partition: x.partition.ID.Index,
			AcknowledgementBatches: []acknowledgementBatch{
				{FirstOffset: offset, LastOffset: offset, AcknowledgeTypes: []int8{sayAccept}},
			},
		}},
	}}
	request(x.lane, x.partition, req, func(r *kmsg.ShareAcknowledgeResponse) int16 {
		if r.ErrorCode != 0 {
			return r.ErrorCode
		}
		return r.Topics[0].Partitions[0].ErrorCode
	}, func() {
		x.epoch = epoch + 1
		x.succeed()
	})
}
