package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// After these errors an earlier try may have been applied, so the new member may be elected.
func TestExpansionThatMayBeCommittedHoldsTheHighWatermark(t *testing.T) {
	for _, err := range []*kerr.Error{
		kerr.InvalidUpdateVersion, kerr.FencedLeaderEpoch, kerr.UnknownTopicOrPartition,
		kerr.UnknownTopicID, kerr.InvalidRequest, kerr.NewLeaderElected, kerr.UnknownServerError,
	} {
		c := newCluster(t, 2, func(cfg *Config) { cfg.DefaultMinISR = 1 })
		leader := c.nodes[1]
		var respond func(*kmsg.AlterPartitionResponse, error)
		c.alter = func(_ *testNode, _ *kmsg.AlterPartitionRequest,
			done func(*kmsg.AlterPartitionResponse, error)) {
			respond = done
		}
		c.change(0, 1)
		c.publish(1)
		c.until("broker 2 is proposed", func() bool { return respond != nil })
		c.nodes[2].kill(false)
		parts := []kmsg.AlterPartitionResponseTopicPartition{{ErrorCode: err.Code}}
		topics := []kmsg.AlterPartitionResponseTopic{{TopidID: topicID, Partitions: parts}}
		c.run(time.Second)
		respond(&kmsg.AlterPartitionResponse{Topics: topics}, nil)
		write := leader.produce(acksAll, "m1")
		c.run(time.Second)
		if isr := leader.partition().MaximalISR(); write.done || !slices.Equal(isr, []int32{1, 2}) {
			t.Errorf("%s: maximal ISR %v, acknowledged: %t", err.Message, isr, write.done)
		}
	}
}

func TestNewLeaderWithholdsItsEndAtBothIsolationLevels(t *testing.T) {
	c := newCluster(t, 2, func(cfg *Config) { cfg.DefaultMinISR = 1 })
	leader := c.nodes[1]
	c.nodes[2].kill(false)
	c.mustProduce(leader, acksLeader, "m1")
	expect := func(wantErr error, want int64) {
		t.Helper()
		c.publish(1)
		c.run(time.Second)
		for _, readCommitted := range []bool{false, true} {
			q := ListOffsetQuery{
				Timestamp: latestTimestamp, CurrentLeaderEpoch: -1, ReplicaID: consumerID,
				ReadCommitted: readCommitted,
			}
			var got ListOffsetResult
			leader.m.ListOffset(tp, q, func(r ListOffsetResult) { got = r })
			if got.Err != wantErr || got.Offset != want {
				t.Errorf("read_committed %t: %+v", readCommitted, got)
			}
		}
	}
	c.change(1)
	expect(kerr.OffsetNotAvailable, unknownOffset)
	c.change(0, 1)
	expect(nil, 1)
}
