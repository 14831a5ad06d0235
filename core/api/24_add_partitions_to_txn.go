package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/yield"
	"github.com/lockstep/lockstep/core/txn"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AddPartitionsToTxn (key 24), versions 0 to 5: makes partitions part of a transaction, all or none. No client may add internal topics, which
// offsets commits do by themselves. From version 4 on it comes from
// brokers, for many transactions, some of which only want to know whether the partitions are part of it (KIP-890). Before version
// 2 PRODUCER_FENCED is INVALID_PRODUCER_EPOCH.
func (k *call) addPartitionsToTxn() {
	req := k.req.Body.(*kmsg.AddPartitionsToTxnRequest)
	resp := kmsg.NewPtrAddPartitionsToTxnResponse()
	if req.Version >= 4 && !k.mayWithCluster() {
		resp.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		k.reply(resp)
		return
	}
	if req.Version < 4 {
		k.addToTxn(k.pace, oldTransaction(req), func(topics []kmsg.AddPartitionsToTxnResponseTransactionTopic) {
			resp.Topics = oldTopics(topics)
			k.reply(resp)
		})
		return
	}
	var within *yield.Pace // several transactions keep their order, so each is one step
	if len(req.Transactions) == 1 {
		within = k.pace
	}
	w := newWaiter(func() { k.reply(resp) })
	resp.Transactions = make([]kmsg.AddPartitionsToTxnResponseTransaction, len(req.Transactions))
	k.pace.Each(len(req.Transactions), func(i int) {
		t, told, done := &req.Transactions[i], &resp.Transactions[i], w.add()
		told.TransactionalID = t.TransactionalID
		k.addToTxn(within, t, func(topics []kmsg.AddPartitionsToTxnResponseTransactionTopic) {
			told.Topics = topics
			done()
		})
	}, w.end)
}

func addPartitionsToTxnAPI() descriptor {
	return descriptor{
		handle: (*call).addPartitionsToTxn,
		yields: true,
		needs: access{ // from clients, and from brokers
			auth.TransactionalIDResource: auth.Write,
			auth.TopicResource:           auth.Write,
			auth.ClusterResource:         auth.ClusterAction,
		},
	}
}

// oldTransaction is the one transaction of a request before version 4.
func oldTransaction(req *kmsg.AddPartitionsToTxnRequest) *kmsg.AddPartitionsToTxnRequestTransaction {
	t := kmsg.NewAddPartitionsToTxnRequestTransaction()
	t.TransactionalID, t.ProducerID, t.ProducerEpoch = req.TransactionalID, req.ProducerID, req.ProducerEpoch
	for _, topic := range req.Topics {
		t.Topics = append(t.Topics, kmsg.AddPartitionsToTxnRequestTransactionTopic{Topic: topic.Topic, Partitions: topic.Partitions})
	}
	return &t
}

func oldTopics(topics []kmsg.AddPartitionsToTxnResponseTransactionTopic) (old []kmsg.AddPartitionsToTxnResponseTopic) {
	for _, t := range topics {
		o := kmsg.AddPartitionsToTxnResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			o.Partitions = append(o.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: p.Partition, ErrorCode: p.ErrorCode})
		}
		old = append(old, o)
	}
	return old
}

// addToTxn adds or verifies the partitions of one transaction. A partition that does not exist fails them all.
func (k *call) addToTxn(
	pace *yield.Pace, t *kmsg.AddPartitionsToTxnRequestTransaction,
	done func([]kmsg.AddPartitionsToTxnResponseTransactionTopic),
) {
	codes := map[event.Partition]int16{}
	answer := func() {
		var topics []kmsg.AddPartitionsToTxnResponseTransactionTopic
		pace.Aside(func() { topics = addedTopics(t, codes) }, func() { done(topics) })
	}
	k.namedInTxn(pace, t, codes, func(partitions []event.Partition, valid bool) {
		if !valid {
			answer()
			return
		}
		k.addValidToTxn(t, partitions, codes, answer)
	})
}

func (k *call) addValidToTxn(
	t *kmsg.AddPartitionsToTxnRequestTransaction, partitions []event.Partition,
	codes map[event.Partition]int16, answer func(),
) {
	set := func(err error) {
		for _, p := range partitions {
			codes[p] = k.fencedCode(err, 2)
		}
	}
	p := txn.Producer{ID: t.ProducerID, Epoch: t.ProducerEpoch}
	if !t.VerifyOnly {
		k.addToCoordinator(t.TransactionalID, p, partitions, k.spokenInTxn(4), func(err error) {
			set(err)
			answer()
		})
		return
	}
	k.server.Transactions.Verify(t.TransactionalID, p, partitions, func(verdicts []error, err error) {
		set(err)
		for i := range verdicts {
			if err == nil {
				codes[partitions[i]] = wire.Code(verdicts[i])
			}
		}
		answer()
	})
}

// addToCoordinator adds partitions to a transaction, unless a local replica has no room for the
// producer. The marker will create that entry even if the producer writes nothing.
func (k *call) addToCoordinator(
	id string, p txn.Producer, partitions []event.Partition, version int16, done func(error),
) {
	k.asItsClient(func() {
		for _, partition := range partitions {
			if _, err := k.server.Replicas.AdmitProducer(partition, p.ID); err != nil {
				done(err)
				return
			}
		}
		k.server.Transactions.AddPartitions(id, p, partitions, version, done)
	})
}

// namedInTxn is the partitions of a transaction, each once. If the client may not add some, or they do not exist, it notes their codes, and
// those of the others.
func (k *call) namedInTxn(
	pace *yield.Pace, t *kmsg.AddPartitionsToTxnRequestTransaction, codes map[event.Partition]int16,
	done func(partitions []event.Partition, valid bool),
) {
	var partitions []event.Partition
	valid := true
	isClients := k.req.Version < 4
	isRefused := isClients && !k.may(auth.TransactionalIDResource, t.TransactionalID)
	pace.Nested(len(t.Topics), func(i int) (int, func(int)) {
		topic := &t.Topics[i]
		return len(topic.Partitions), func(j int) {
			id := event.Partition{Topic: topic.Topic, Index: topic.Partitions[j]}
			if _, seen := codes[id]; seen {
				return
			}
			switch {
			case isRefused:
				codes[id], valid = kerr.TransactionalIDAuthorizationFailed.Code, false
			case isClients && (config.IsInternal(id.Topic) || !k.mayWithTopic(id.Topic)):
				codes[id], valid = kerr.TopicAuthorizationFailed.Code, false
			case k.server.Image().Partition(id) == nil:
				codes[id], valid = kerr.UnknownTopicOrPartition.Code, false
			default:
				codes[id] = kerr.OperationNotAttempted.Code
				partitions = append(partitions, id)
			}
		}
	}, func() { done(partitions, valid) })
}

// spokenInTxn is the transaction.version that the sender of a request speaks: 2 if the request's is since or later.
func (k *call) spokenInTxn(since int16) int16 {
	if k.req.Version >= since {
		return 2
	}
	return 0
}

// addedTopics is the answer about all partitions of a transaction.
func addedTopics(t *kmsg.AddPartitionsToTxnRequestTransaction, codes map[event.Partition]int16) (topics []kmsg.AddPartitionsToTxnResponseTransactionTopic) {
	for _, asked := range t.Topics {
		told := kmsg.AddPartitionsToTxnResponseTransactionTopic{Topic: asked.Topic}
		for _, index := range asked.Partitions {
			told.Partitions = append(told.Partitions, kmsg.AddPartitionsToTxnResponseTransactionTopicPartition{
				Partition: index, ErrorCode: codes[event.Partition{Topic: asked.Topic, Index: index}],
			})
		}
		topics = append(topics, told)
	}
	return topics
}
