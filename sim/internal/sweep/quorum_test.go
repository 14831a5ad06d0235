package sweep

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestTheQuorumLeaderServesOnlyItsOwnEpoch(t *testing.T) {
	const name = "__cluster_metadata"
	check := func(asked int32, code int16) string {
		s, v := newSweep(), viewOf(t)
		r := sent(s, v, &kmsg.FetchRequest{Version: 12, Topics: []kmsg.FetchRequestTopic{
			{Topic: name, Partitions: []kmsg.FetchRequestTopicPartition{{CurrentLeaderEpoch: asked}}},
		}}, nil)
		r.ToController = true
		p := kmsg.FetchResponseTopicPartition{ErrorCode: code}
		p.CurrentLeader.LeaderEpoch = 2
		return s.Check(r, &kmsg.FetchResponse{Version: 12, Topics: []kmsg.FetchResponseTopic{
			{Topic: name, Partitions: []kmsg.FetchResponseTopicPartition{p}},
		}}, v).Form
	}
	wantText(t, check(2, 0), "")
	wantText(t, check(1, kerr.FencedLeaderEpoch.Code), "")
	wantText(t, check(1, 0), "no error for quorum epoch 1")
	wantText(t, check(3, 0), "no error for quorum epoch 3")
}
