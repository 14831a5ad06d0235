package api

import (
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// WriteShareGroupState (key 85), versions 0 and 1: a partition's leader has stored what consumers have
// acknowledged.
func (k *call) writeShareGroupState() {
	if k.dropIfSuperseded() {
		return
	}
	req := k.req.Body.(*kmsg.WriteShareGroupStateRequest)
	resp := kmsg.NewPtrWriteShareGroupStateResponse()
	w := newWaiter(func() { k.reply(resp) })
	resp.Topics = make([]kmsg.WriteShareGroupStateResponseTopic, len(req.Topics))
	k.pace.Nested(len(req.Topics), func(i int) (int, func(int)) {
		t, told := &req.Topics[i], &resp.Topics[i]
		told.TopicID = t.TopicID
		told.Partitions = make([]kmsg.WriteShareGroupStateResponseTopicPartition, len(t.Partitions))
		return len(t.Partitions), func(j int) {
			p, answer := &t.Partitions[j], &told.Partitions[j]
			answer.Partition = p.Partition
			key := sharestate.Key{Group: req.GroupID, Topic: t.TopicID, Partition: p.Partition}
			done := w.add()
			k.server.ShareStates.Write(key, shareWrite(p), func(err error) {
				answer.ErrorCode, answer.ErrorMessage = codeAndWords(err)
				done()
			})
		}
	}, w.end)
}

func writeShareGroupStateAPI() descriptor {
	return descriptor{
		handle: (*call).writeShareGroupState,
		yields: true,
		needs:  isAmongBrokers,
		refuse: refusing(func(
			req *kmsg.WriteShareGroupStateRequest,
			resp *kmsg.WriteShareGroupStateResponse, err *kerr.Error,
		) {
			for _, t := range req.Topics {
				told := kmsg.WriteShareGroupStateResponseTopic{TopicID: t.TopicID}
				for _, p := range t.Partitions {
					result := kmsg.WriteShareGroupStateResponseTopicPartition{
						Partition: p.Partition, ErrorCode: err.Code, ErrorMessage: messageOf(err),
					}
					told.Partitions = append(told.Partitions, result)
				}
				resp.Topics = append(resp.Topics, told)
			}
		}),
	}
}

func shareWrite(p *kmsg.WriteShareGroupStateRequestTopicPartition) *sharestate.Write {
	w := &sharestate.Write{
		StateEpoch: p.StateEpoch, LeaderEpoch: p.LeaderEpoch, Start: p.StartOffset, Complete: p.DeliveryCompleteCount,
	}
	for _, b := range p.StateBatches {
		w.Batches = append(w.Batches, sharestate.Batch{
			First: b.FirstOffset, Last: b.LastOffset, Delivery: sharestate.Delivery(b.DeliveryState), Count: b.DeliveryCount,
		})
	}
	return w
}
