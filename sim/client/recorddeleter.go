package client

import (
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// recordDeleter sends DeleteRecords for the topics that producers write to. I35 checks the results.
type recordDeleter struct{ *administrator }

func newRecordDeleter(a *administrator) func() {
	if s := a.all.state; s != nil {
		s.ExpectDeletions(!slices.ContainsFunc(a.all.schedule.Faults, func(f schedule.Fault) bool {
			return f.Kind == schedule.FewFiles ||
				f.Kind.Has(schedule.FillsDisk|schedule.SpoilsDisk|schedule.TakesDisk)
		}))
	}
	return recordDeleter{a}.step
}

func (d recordDeleter) step() {
	id := draw(d.administrator, d.partitions()...).ID
	leader := d.all.cluster.Leader(id)
	if leader == nil || d.all.cluster.Replica(leader.ID, id) == nil {
		d.next()
		return
	}
	log := d.all.cluster.Replica(leader.ID, id)
	start, end := log.LogStartOffset(), log.HighWatermark()
	within := start + d.rand.Int64N(max(end-start, 0)/2+1) // the log keeps most of its records
	d.send(leader, id, draw(d.administrator,
		within, within, within, within, within, start/2, end+1, check.UpToHighWatermark))
}

func (d recordDeleter) send(leader *cluster.Node, id event.Partition, offset int64) {
	req := kmsg.NewPtrDeleteRecordsRequest()
	req.Version, req.TimeoutMillis = 2, int32(d.Timeout.Milliseconds()/2)
	req.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: id.Topic,
		Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: id.Index, Offset: offset}}}}
	state := d.all.state
	var deletion *check.Deletion
	if state != nil {
		deletion = state.Deleting(leader.ID, id, offset)
	}
	steady := d.steadyImage(leader)
	d.Send(leader.ID, req, d.Timeout, AskerFunc(func(resp kmsg.Response, err error) {
		defer d.next()
		if err != nil || state == nil {
			return
		}
		answer, img := &resp.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0], steady()
		err = kerr.ErrorForCode(answer.ErrorCode)
		state.DeletionAnswered(deletion, err, answer.LowWatermark, func(broker int32) bool {
			return img != nil && img.Broker(broker) != nil && !img.Broker(broker).Fenced &&
				img.Partition(id) != nil && img.Partition(id).HasReplica(broker)
		}, d.all.world.Now())
		if img != nil && (err == nil || err == kerr.PolicyViolation) {
			d.report(leader.ID, judgePolicy(img, id.Topic, err))
		}
	}), false)
}

// judgePolicy: DeleteRecords violates the policy of exactly the topics that are only compacted.
func judgePolicy(img *metadata.Image, topic string, err error) string {
	policy, _ := img.ConfigValue(metadata.ResourceTopic, topic, "cleanup.policy")
	if (policy == "compact") == (err == kerr.PolicyViolation) {
		return ""
	}
	return fmt.Sprintf("DeleteRecords of %s, whose cleanup.policy is %q, returned %v", topic, policy, err)
}
