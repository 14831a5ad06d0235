package api_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/groupfence"
)

func TestOnlyAGroupsCurrentCoordinatorChangesItsShareStates(t *testing.T) {
	s := sharing(quickShares(t, 1), 10)
	s.gets("0-9 x1")
	s.gets("", acked(accept, 0, 3))
	initialize := func(epoch int32) int16 {
		req := kmsg.NewPtrInitializeShareGroupStateRequest()
		req.GroupID = "s"
		req.Topics = []kmsg.InitializeShareGroupStateRequestTopic{{
			TopicID:    s.topic,
			Partitions: []kmsg.InitializeShareGroupStateRequestTopicPartition{{StateEpoch: 99}},
		}}
		groupfence.Term{Epoch: epoch}.Mark(&req.UnknownTags)
		resp := ask[*kmsg.InitializeShareGroupStateResponse](s.client, req)
		return resp.Topics[0].Partitions[0].ErrorCode
	}
	remove := func(epoch int32) int16 {
		req := kmsg.NewPtrDeleteShareGroupStateRequest()
		req.GroupID = "s"
		req.Topics = []kmsg.DeleteShareGroupStateRequestTopic{{
			TopicID: s.topic, Partitions: []kmsg.DeleteShareGroupStateRequestTopicPartition{{}},
		}}
		groupfence.Term{Epoch: epoch}.Mark(&req.UnknownTags)
		return ask[*kmsg.DeleteShareGroupStateResponse](s.client, req).Topics[0].Partitions[0].ErrorCode
	}
	for _, epoch := range []int32{-1, 1} { // the current one is 0
		s.code("initialize", initialize(epoch), kerr.NotCoordinator)
		s.code("delete", remove(epoch), kerr.NotCoordinator)
	}
	if got := s.shareOffset(); got != "4/6" {
		t.Errorf("start/lag %s, want 4/6", got)
	}
	s.code("initialize", initialize(0), nil)
	s.code("delete", remove(0), nil)
}
