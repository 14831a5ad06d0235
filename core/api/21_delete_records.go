package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DeleteRecords (key 21), versions 0 to 2: the log start of partitions moves to an offset, -1 for the high watermark (KIP-107). The
// answer comes when the replicas on all living brokers have followed, and has the least log start. Refused for internal topics and for
// topics that are not to be deleted from (POLICY_VIOLATION).
func (k *call) deleteRecords() {
	req := k.req.Body.(*kmsg.DeleteRecordsRequest)
	d := deleteRecordsCall{call: k, open: 1} // until the loop below is through
	k.pace.Nested(len(req.Topics), func(i int) (int, func(int)) {
		asked := &req.Topics[i]
		if len(asked.Partitions) == 0 {
			return 0, nil
		}
		told := make([]kmsg.DeleteRecordsResponseTopicPartition, len(asked.Partitions))
		d.resp.Topics = append(d.resp.Topics, kmsg.DeleteRecordsResponseTopic{Topic: asked.Topic, Partitions: told})
		return len(asked.Partitions), func(j int) {
			told[j].Partition = asked.Partitions[j].Partition
			d.delete(asked.Topic, &asked.Partitions[j], req.TimeoutMillis, &told[j])
		}
	}, d.reportWaiting)
}

func deleteRecordsAPI() descriptor {
	return descriptor{
		handle:       (*call).deleteRecords,
		yields:       true,
		mergeRepeats: merging(mergeDeleteRecords),
		needs:        access{auth.TopicResource: auth.Delete},
	}
}

// deleteRecordsCall is one DeleteRecords on its way.
type deleteRecordsCall struct {
	*call
	resp kmsg.DeleteRecordsResponse
	open int // partitions that are not answered
}

func (d *deleteRecordsCall) delete(topic string, asked *kmsg.DeleteRecordsRequestTopicPartition, timeoutMs int32, told *kmsg.DeleteRecordsResponseTopicPartition) {
	id := event.Partition{Topic: topic, Index: asked.Partition}
	if !d.mayWithTopic(topic) {
		told.ErrorCode, told.LowWatermark = wire.Code(kerr.TopicAuthorizationFailed), -1
		return
	}
	isNeeded := config.IsInternal(topic) ||
		topic == config.RemoteLogMetadata && d.server.Config.TieredEnabled()
	if isNeeded && d.server.Image().Partition(id) != nil {
		told.ErrorCode, told.LowWatermark = wire.Code(kerr.InvalidTopicException), -1
		return
	}
	others := d.open
	d.open++
	d.server.Replicas.DeleteRecords(id, asked.Offset, patience(timeoutMs), func(r replica.DeleteRecordsResult) {
		told.ErrorCode, told.LowWatermark = wire.Code(r.Err), r.LowWatermark
		d.finish()
	})
	if d.open > others && d.change.isReported {
		if d.change.waiting == nil {
			d.change.waiting = map[event.Partition]bool{}
		}
		d.change.waiting[id] = true
	}
}

// reportWaiting gives the audit log the partitions that wait for followers. The leader has deleted
// their records, and may be killed before it responds.
func (d *deleteRecordsCall) reportWaiting() {
	if len(d.change.waiting) == 0 {
		d.finish()
		return
	}
	d.reportChange(nil, d.finish)
}

func (d *deleteRecordsCall) finish() {
	if d.open--; d.open == 0 {
		d.reply(&d.resp)
	}
}

// mergeDeleteRecords keeps the last offset of a repeated partition.
func mergeDeleteRecords(req *kmsg.DeleteRecordsRequest) {
	type (
		topic     = kmsg.DeleteRecordsRequestTopic
		partition = kmsg.DeleteRecordsRequestTopicPartition
	)
	req.Topics = mergeNested(req.Topics,
		func(t *topic) string { return t.Topic },
		func(t *topic) *[]partition { return &t.Partitions })
	for i := range req.Topics {
		req.Topics[i].Partitions = mergeBy(req.Topics[i].Partitions,
			func(p *partition) int32 { return p.Partition },
			func(kept, repeat *partition) { kept.Offset = repeat.Offset })
	}
}
