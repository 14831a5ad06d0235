package group

import (
	"fmt"

	"github.com/lockstep/lockstep/core/streams"
	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// answer tells the member which tasks it is to run, if that has changed or if it joins, how the
// group is, and where the state of the application can be asked for.
func (b *streamsBeat) answer(c *streamsGroup) *kmsg.StreamsGroupHeartbeatResponse {
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	resp.MemberID, resp.MemberEpoch = b.is.id, b.is.epoch
	resp.HeartbeatIntervalMillis = int32(b.settings.Heartbeat.Milliseconds())
	resp.TaskOffsetIntervalMillis = int32(b.settings.TaskOffsetInterval.Milliseconds())
	resp.AcceptableRecoveryLag = b.settings.AcceptableRecoveryLag
	if b.tellsTasks() {
		has := &b.is.assigned
		resp.ActiveTasks, resp.StandbyTasks, resp.WarmupTasks = has[streams.Active].IDs(),
			has[streams.Standby].IDs(), has[streams.Warmup].IDs()
	}
	resp.EndpointInformationEpoch = c.endpoints
	if c.endpoints != b.req.EndpointInformationEpoch {
		resp.PartitionsByUserEndpoint = c.tellEndpoints()
	}
	resp.Status = b.status(c)
	return resp
}

func (b *streamsBeat) tellsTasks() bool {
	return b.req.MemberEpoch == 0 || !b.is.assigned.equal(b.was.assigned) || b.hasMissed()
}

// hasMissed reports whether the member says that it has other tasks than it was told to have; see
// consumerBeat.hasMissed.
//
// Counter-example if only too few tasks counted: a member is told to give up a task, and the answer
// is lost. It runs the task until it is fenced for that, while another member waits for it.
//
// A member that reports its tasks with an old epoch may have missed a response too. If that took
// away a task which it had not started yet, it would start the task and commit in the new epoch.
func (b *streamsBeat) hasMissed() bool {
	return b.owned != nil &&
		(b.req.MemberEpoch != b.is.epoch || !b.owned.SameTasks(b.is.assigned.tasks()))
}

// status is what is wrong with the group, as far as the member can know of it.
func (b *streamsBeat) status(c *streamsGroup) []kmsg.StreamsGroupHeartbeatResponseStatus {
	status := []kmsg.StreamsGroupHeartbeatResponseStatus{}
	add := func(code int8, detail string) {
		status = append(
			status, kmsg.StreamsGroupHeartbeatResponseStatus{StatusCode: code, StatusDetail: kstring.Message(detail)},
		)
	}
	if b.is.meta.topologyEpoch < b.topology.Epoch {
		add(streams.StaleTopology,
			fmt.Sprintf("the member's topology epoch is %d, but the group's is %d",
				b.is.meta.topologyEpoch, b.topology.Epoch))
	}
	if b.isDelayed {
		add(streams.AssignmentDelayed,
			"a new group waits for more members (streams.initial.rebalance.delay.ms)")
	}
	if b.isThrottled {
		add(streams.AssignmentDelayed,
			"the last assignment is too recent (streams.assignment.interval.ms)")
	}
	if p := b.configured.Problem; p != nil {
		add(p.Code, p.Detail)
	}
	if c.shutdownBy != "" {
		add(streams.ShutdownApplication,
			fmt.Sprintf("member %s failed and requested the shutdown of the whole application", c.shutdownBy))
	}
	var missing []string
	for _, tag := range b.settings.RackAwareTags {
		if !b.is.meta.hasTag(tag) {
			missing = append(missing, tag)
		}
	}
	// Clients of version 0 fail at a code that they do not know.
	if len(missing) > 0 && b.req.Version >= 1 {
		add(streams.MissingClientTags,
			fmt.Sprintf("the client must have a tag for each of %s: set client.tag.NAME", missing))
	}
	return status
}

type partitionsByEndpoint = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint

// tellEndpoints tells which partitions' state members have, of those that can be asked.
func (c *streamsGroup) tellEndpoints() []partitionsByEndpoint {
	told := []partitionsByEndpoint{}
	for _, id := range sortedKeys(c.members) {
		mb := c.members[id]
		if mb.meta.endpoint == nil {
			continue
		}
		by := kmsg.NewStreamsGroupHeartbeatResponsePartitionsByUserEndpoint()
		by.UserEndpoint = *mb.meta.endpoint
		for _, t := range c.inputOf(mb.assigned[streams.Active]) {
			by.ActivePartitions = append(by.ActivePartitions,
				kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition{
					Topic: t.topic, Partitions: t.partitions,
				})
		}
		for _, t := range c.inputOf(mb.assigned[streams.Standby], mb.assigned[streams.Warmup]) {
			by.StandbyPartitions = append(by.StandbyPartitions,
				kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition{
					Topic: t.topic, Partitions: t.partitions,
				})
		}
		told = append(told, by)
	}
	return told
}

// input is partitions of a topic that tasks read.
type input struct {
	topic      string
	partitions []int32
}

// inputOf is what tasks read. A topic with fewer partitions than its subtopology has tasks has
// nothing for some of them.
func (c *streamsGroup) inputOf(sets ...streams.TaskSet) (inputs []input) {
	for i := range c.configured.Subtopologies {
		s := &c.configured.Subtopologies[i]
		topics := s.Sources
		for _, t := range s.Repartitions {
			topics = append(topics[:len(topics):len(topics)], t.Name)
		}
		for _, name := range topics {
			of := input{topic: name}
			topic := c.image().Topic(name)
			for p := int32(0); topic != nil && p < int32(len(topic.Partitions)); p++ {
				for _, set := range sets {
					if set.Has(streams.Task{Subtopology: s.ID, Partition: p}) {
						of.partitions = append(of.partitions, p)
					}
				}
			}
			if len(of.partitions) > 0 {
				inputs = append(inputs, of)
			}
		}
	}
	return inputs
}
