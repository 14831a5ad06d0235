package api

import (
	"github.com/lockstep/lockstep/core/internal/groupfence"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DeleteShareGroupState (key 86), version 0: the group coordinator has the share coordinator forget
// partitions.
func (k *call) deleteShareGroupState() {
	if k.dropIfSuperseded() {
		return
	}
	req := k.req.Body.(*kmsg.DeleteShareGroupStateRequest)
	resp := kmsg.NewPtrDeleteShareGroupStateResponse()
	w := newWaiter(func() { k.reply(resp) })
	resp.Topics = make([]kmsg.DeleteShareGroupStateResponseTopic, len(req.Topics))
	k.pace.Nested(len(req.Topics), func(i int) (int, func(int)) {
		t, told := &req.Topics[i], &resp.Topics[i]
		told.TopicID = t.TopicID
		told.Partitions = make([]kmsg.DeleteShareGroupStateResponseTopicPartition, len(t.Partitions))
		return len(t.Partitions), func(j int) {
			p, answer := &t.Partitions[j], &told.Partitions[j]
			answer.Partition = p.Partition
			if !groupfence.Admits(k.server.Image(), req.GroupID, &req.UnknownTags) {
				answer.ErrorCode, answer.ErrorMessage = codeAndWords(kerr.NotCoordinator)
				return
			}
			key := sharestate.Key{Group: req.GroupID, Topic: t.TopicID, Partition: p.Partition}
			done := w.add()
			k.server.ShareStates.Delete(key, func(err error) {
				answer.ErrorCode, answer.ErrorMessage = codeAndWords(err)
				done()
			})
		}
	}, w.end)
}

func deleteShareGroupStateAPI() descriptor {
	return descriptor{
		handle: (*call).deleteShareGroupState,
		yields: true,
		needs:  isAmongBrokers,
		refuse: refusing(func(
			req *kmsg.DeleteShareGroupStateRequest,
			resp *kmsg.DeleteShareGroupStateResponse, err *kerr.Error,
		) {
			for _, t := range req.Topics {
				told := kmsg.DeleteShareGroupStateResponseTopic{TopicID: t.TopicID}
				for _, p := range t.Partitions {
					result := kmsg.DeleteShareGroupStateResponseTopicPartition{
						Partition: p.Partition, ErrorCode: err.Code, ErrorMessage: messageOf(err),
					}
					told.Partitions = append(told.Partitions, result)
				}
				resp.Topics = append(resp.Topics, told)
			}
		}),
	}
}
