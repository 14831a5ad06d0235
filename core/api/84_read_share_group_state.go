package api

import (
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ReadShareGroupState (key 84), version 0: a partition's leader asks what a group has done with it.
func (k *call) readShareGroupState() {
	req := k.req.Body.(*kmsg.ReadShareGroupStateRequest)
	resp := kmsg.NewPtrReadShareGroupStateResponse()
	w := newWaiter(func() { k.reply(resp) })
	resp.Topics = make([]kmsg.ReadShareGroupStateResponseTopic, len(req.Topics))
	k.pace.Nested(len(req.Topics), func(i int) (int, func(int)) {
		t, told := &req.Topics[i], &resp.Topics[i]
		told.TopicID = t.TopicID
		told.Partitions = make([]kmsg.ReadShareGroupStateResponseTopicPartition, len(t.Partitions))
		return len(t.Partitions), func(j int) {
			p, answer := &t.Partitions[j], &told.Partitions[j]
			answer.Partition = p.Partition
			key := sharestate.Key{Group: req.GroupID, Topic: t.TopicID, Partition: p.Partition}
			done := w.add()
			k.server.ShareStates.Read(key, p.LeaderEpoch, func(s *sharestate.State, err error) {
				if answer.ErrorCode, answer.ErrorMessage = codeAndWords(err); err == nil {
					tellShareState(answer, s)
				}
				done()
			})
		}
	}, w.end)
}

func readShareGroupStateAPI() descriptor {
	return descriptor{
		handle:       (*call).readShareGroupState,
		yields:       true,
		mergeRepeats: merging(mergeReadShareGroupState),
		needs:        isAmongBrokers,
		refuse: refusing(func(
			req *kmsg.ReadShareGroupStateRequest, resp *kmsg.ReadShareGroupStateResponse, err *kerr.Error,
		) {
			for _, t := range req.Topics {
				told := kmsg.ReadShareGroupStateResponseTopic{TopicID: t.TopicID}
				for _, p := range t.Partitions {
					result := kmsg.ReadShareGroupStateResponseTopicPartition{
						Partition: p.Partition, ErrorCode: err.Code, ErrorMessage: messageOf(err),
					}
					told.Partitions = append(told.Partitions, result)
				}
				resp.Topics = append(resp.Topics, told)
			}
		}),
	}
}

func tellShareState(to *kmsg.ReadShareGroupStateResponseTopicPartition, s *sharestate.State) {
	to.StateEpoch, to.StartOffset = s.StateEpoch, s.Start
	for _, b := range s.Batches {
		x := kmsg.NewReadShareGroupStateResponseTopicPartitionStateBatch()
		x.FirstOffset, x.LastOffset, x.DeliveryState, x.DeliveryCount = b.First, b.Last, int8(b.Delivery), b.Count
		to.StateBatches = append(to.StateBatches, x)
	}
}

// mergeReadShareGroupState keeps the highest leader epoch of a repeated partition.
func mergeReadShareGroupState(req *kmsg.ReadShareGroupStateRequest) {
	type (
		topic     = kmsg.ReadShareGroupStateRequestTopic
		partition = kmsg.ReadShareGroupStateRequestTopicPartition
	)
	req.Topics = mergeNested(req.Topics,
		func(t *topic) [16]byte { return t.TopicID },
		func(t *topic) *[]partition { return &t.Partitions })
	for i := range req.Topics {
		req.Topics[i].Partitions = mergeBy(req.Topics[i].Partitions,
			func(p *partition) int32 { return p.Partition },
			func(kept, repeat *partition) { kept.LeaderEpoch = max(kept.LeaderEpoch, repeat.LeaderEpoch) })
	}
}
