package api

import (
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ReadShareGroupStateSummary (key 87), versions 0 and 1: the group coordinator asks how far a group has
// come. A partition without a state has the start offset -1.
func (k *call) readShareGroupStateSummary() {
	req := k.req.Body.(*kmsg.ReadShareGroupStateSummaryRequest)
	resp := kmsg.NewPtrReadShareGroupStateSummaryResponse()
	w := newWaiter(func() { k.reply(resp) })
	resp.Topics = make([]kmsg.ReadShareGroupStateSummaryResponseTopic, len(req.Topics))
	k.pace.Nested(len(req.Topics), func(i int) (int, func(int)) {
		t, told := &req.Topics[i], &resp.Topics[i]
		told.TopicID = t.TopicID
		told.Partitions = make([]kmsg.ReadShareGroupStateSummaryResponseTopicPartition, len(t.Partitions))
		return len(t.Partitions), func(j int) {
			p, answer := &t.Partitions[j], &told.Partitions[j]
			answer.Partition = p.Partition
			key := sharestate.Key{Group: req.GroupID, Topic: t.TopicID, Partition: p.Partition}
			done := w.add()
			k.server.ShareStates.Summary(key, func(s *sharestate.State, err error) {
				answer.ErrorCode, answer.ErrorMessage = codeAndWords(err)
				answer.DeliveryCompleteCount = -1
				if s != nil {
					answer.StartOffset, answer.DeliveryCompleteCount = s.Start, s.Complete
					answer.StateEpoch, answer.LeaderEpoch = s.StateEpoch, s.LeaderEpoch
				} else if err == nil {
					answer.StartOffset = -1
				}
				done()
			})
		}
	}, w.end)
}

func readShareGroupStateSummaryAPI() descriptor {
	return descriptor{
		handle: (*call).readShareGroupStateSummary,
		yields: true,
		needs:  isAmongBrokers,
		refuse: refusing(func(
			req *kmsg.ReadShareGroupStateSummaryRequest,
			resp *kmsg.ReadShareGroupStateSummaryResponse, err *kerr.Error,
		) {
			for _, t := range req.Topics {
				told := kmsg.ReadShareGroupStateSummaryResponseTopic{TopicID: t.TopicID}
				for _, p := range t.Partitions {
					result := kmsg.ReadShareGroupStateSummaryResponseTopicPartition{
						Partition: p.Partition, ErrorCode: err.Code, ErrorMessage: messageOf(err),
						DeliveryCompleteCount: -1,
					}
					told.Partitions = append(told.Partitions, result)
				}
				resp.Topics = append(resp.Topics, told)
			}
		}),
	}
}
