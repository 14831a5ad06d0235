package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeProducers (key 61), version 0: what a replica of a partition, leader or not, knows of the producers that write to it, and where their
// open transactions begin (KIP-664).
func (k *call) describeProducers() {
	req := k.req.Body.(*kmsg.DescribeProducersRequest)
	resp := kmsg.NewPtrDescribeProducersResponse()
	resp.Topics = make([]kmsg.DescribeProducersResponseTopic, len(req.Topics))
	k.pace.Nested(len(req.Topics), func(i int) (int, func(int)) {
		asked, told := &req.Topics[i], &resp.Topics[i]
		told.Topic = asked.Topic
		told.Partitions = make([]kmsg.DescribeProducersResponseTopicPartition, len(asked.Partitions))
		return len(asked.Partitions), func(j int) {
			id := event.Partition{Topic: asked.Topic, Index: asked.Partitions[j]}
			told.Partitions[j] = k.describeProducersOf(id)
		}
	}, func() { k.reply(resp) })
}

func describeProducersAPI() descriptor {
	return descriptor{
		handle:       (*call).describeProducers,
		yields:       true,
		mergeRepeats: merging(mergeDescribeProducers),
		needs:        access{auth.TopicResource: auth.Read},
	}
}

func (k *call) describeProducersOf(id event.Partition) kmsg.DescribeProducersResponseTopicPartition {
	told := kmsg.DescribeProducersResponseTopicPartition{Partition: id.Index}
	producers, err := k.producersOf(id)
	if err != nil {
		told.ErrorCode = wire.Code(err)
		if err == kerr.TopicAuthorizationFailed || k.server.topicByName(id.Topic) == nil {
			told.ErrorMessage = messageOf(err)
		}
		return told
	}
	for i := range producers {
		p := &producers[i]
		told.ActiveProducers = append(told.ActiveProducers, kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
			ProducerID: p.ProducerID, ProducerEpoch: int32(p.Epoch), LastSequence: p.LastSequence(), LastTimestamp: p.LastTimestamp,
			CoordinatorEpoch: p.CoordinatorEpoch, CurrentTxnStartOffset: p.TxnFirstOffset,
		})
	}
	return told
}

func (k *call) producersOf(id event.Partition) ([]storage.ProducerState, error) {
	if !metadata.ValidTopicName(id.Topic) {
		return nil, kerr.InvalidTopicException
	}
	if !k.mayWithTopic(id.Topic) {
		return nil, kerr.TopicAuthorizationFailed
	}
	return k.server.Replicas.Producers(id)
}

func mergeDescribeProducers(req *kmsg.DescribeProducersRequest) {
	req.Topics = mergeTopics(req.Topics,
		func(t *kmsg.DescribeProducersRequestTopic) string { return t.Topic },
		func(t *kmsg.DescribeProducersRequestTopic) *[]int32 { return &t.Partitions })
}
