package api

import (
	"github.com/lockstep/lockstep/core/internal/groupfence"
	"github.com/lockstep/lockstep/core/sharestate"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// InitializeShareGroupState (key 83), version 0: the group coordinator has the share coordinator begin
// the state of partitions.
func (k *call) initializeShareGroupState() {
	if k.dropIfSuperseded() {
		return
	}
	req := k.req.Body.(*kmsg.InitializeShareGroupStateRequest)
	resp := kmsg.NewPtrInitializeShareGroupStateResponse()
	w := newWaiter(func() { k.reply(resp) })
	resp.Topics = make([]kmsg.InitializeShareGroupStateResponseTopic, len(req.Topics))
	k.pace.Nested(len(req.Topics), func(i int) (int, func(int)) {
		t, told := &req.Topics[i], &resp.Topics[i]
		told.TopicID = t.TopicID
		told.Partitions = make([]kmsg.InitializeShareGroupStateResponseTopicPartition, len(t.Partitions))
		return len(t.Partitions), func(j int) {
			p, answer := &t.Partitions[j], &told.Partitions[j]
			answer.Partition = p.Partition
			if !groupfence.Admits(k.server.Image(), req.GroupID, &req.UnknownTags) {
				answer.ErrorCode, answer.ErrorMessage = codeAndWords(kerr.NotCoordinator)
				return
			}
			key := sharestate.Key{Group: req.GroupID, Topic: t.TopicID, Partition: p.Partition}
			done := w.add()
			k.server.ShareStates.Initialize(key, p.StateEpoch, p.StartOffset, func(err error) {
				answer.ErrorCode, answer.ErrorMessage = codeAndWords(err)
				done()
			})
		}
	}, w.end)
}

func initializeShareGroupStateAPI() descriptor {
	return descriptor{
		handle: (*call).initializeShareGroupState,
		yields: true,
		needs:  isAmongBrokers,
		refuse: refusing(func(
			req *kmsg.InitializeShareGroupStateRequest,
			resp *kmsg.InitializeShareGroupStateResponse, err *kerr.Error,
		) {
			for _, t := range req.Topics {
				told := kmsg.InitializeShareGroupStateResponseTopic{TopicID: t.TopicID}
				for _, p := range t.Partitions {
					result := kmsg.InitializeShareGroupStateResponseTopicPartition{
						Partition: p.Partition, ErrorCode: err.Code, ErrorMessage: messageOf(err),
					}
					told.Partitions = append(told.Partitions, result)
				}
				resp.Topics = append(resp.Topics, told)
			}
		}),
	}
}

// waiter calls its function when all that was begun has ended.
type waiter struct {
	open int
	then func()
}

func newWaiter(then func()) *waiter { return &waiter{1, then} }

func (w *waiter) add() (done func()) {
	w.open++
	return w.end
}

func (w *waiter) end() {
	if w.open--; w.open == 0 {
		w.then()
	}
}
