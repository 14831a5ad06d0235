package rebalance

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/internal/admin/rebalance/plan"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Only the local records of a tiered partition move. The new replica first reads the leader epochs
// and producers of the older records from the remote store, so it waits while the store is down.

// Timestamps of ListOffsets.
const (
	earliest      = -2
	earliestLocal = -4
)

// newReplica is a replica that a reassignment adds.
type newReplica struct {
	plan.ID
	broker int32
}

// growth is the size of a new replica, and when it last changed.
type growth struct {
	size  int64
	since time.Time
}

// noteGrowth records the sizes of the new replicas whose brokers have responded.
func (v *mover) noteGrowth(logs map[int32]*logDirs) {
	before := v.growth
	v.growth = map[newReplica]growth{}
	for _, x := range v.moving {
		for _, broker := range x.adding {
			if logs[broker] == nil {
				continue
			}
			r, size := newReplica{x.ID, broker}, logs[broker].sizes[x.ID]
			g, isKnown := before[r]
			if !isKnown || g.size != size {
				g = growth{size, v.host.Now()}
			}
			v.growth[r] = g
		}
	}
}

// whyRemoteStalls names a new replica that has copied nothing since the last progress, and whose
// partition has remote records. It returns "" if there is none.
func (v *mover) whyRemoteStalls() string {
	for _, x := range v.moving {
		for _, broker := range x.adding {
			g, isKnown := v.growth[newReplica{x.ID, broker}]
			if !isKnown || g.since.After(v.advanced.Add(longestPoll)) {
				continue
			}
			if local := v.listOffset(x.ID, earliestLocal); local > 0 &&
				local > v.listOffset(x.ID, earliest) {
				return fmt.Sprintf("broker %d copies nothing of %s, whose records below offset %d "+
					"are in the remote store. A new replica waits while that store or "+
					"__remote_log_metadata is unavailable: check the log of broker %[1]d",
					broker, x.ID, local)
			}
		}
	}
	return ""
}

// listOffset returns -1 if the partition's leader does not report the offset.
func (v *mover) listOffset(id plan.ID, timestamp int64) int64 {
	p, exists := v.partitions[id]
	if !exists {
		return -1
	}
	asked := kmsg.NewListOffsetsRequestTopicPartition()
	asked.Partition, asked.Timestamp = id.Index, timestamp
	req := kmsg.NewPtrListOffsetsRequest()
	req.Topics = []kmsg.ListOffsetsRequestTopic{
		{Topic: id.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{asked}},
	}
	got, err := v.client.Request(p.Leader, req)
	if err != nil {
		return -1
	}
	topics := got.(*kmsg.ListOffsetsResponse).Topics
	if len(topics) != 1 || len(topics[0].Partitions) != 1 || topics[0].Partitions[0].ErrorCode != 0 {
		return -1
	}
	return topics[0].Partitions[0].Offset
}
