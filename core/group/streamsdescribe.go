package group

import (
	"fmt"

	"github.com/lockstep/lockstep/core/streams"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeStreamsGroup tells a streams group's state, topology and members (key 89, of which this
// is one group).
func (c *Coordinator) DescribeStreamsGroup(
	id string, done func(kmsg.StreamsGroupDescribeResponseGroup),
) {
	tell := func(m *machine) (kmsg.StreamsGroupDescribeResponseGroup, error) {
		if g := m.streams(id); g != nil {
			return g.tell(), nil
		}
		return kmsg.NewStreamsGroupDescribeResponseGroup(), refusal{
			kerr.GroupIDNotFound, fmt.Sprintf("streams group %q not found", id),
		}
	}
	tellCommitted(c, id, tell, func(told kmsg.StreamsGroupDescribeResponseGroup, err error) {
		if err != nil {
			told = kmsg.NewStreamsGroupDescribeResponseGroup()
			told.Group, told.ErrorCode, told.ErrorMessage = id, codeOf(err), moreThanCode(err)
		}
		done(told)
	})
}

func (c *streamsGroup) tell() kmsg.StreamsGroupDescribeResponseGroup {
	told := kmsg.NewStreamsGroupDescribeResponseGroup()
	told.Group, told.State, told.Epoch, told.AssignmentEpoch = c.group.id, c.stateName(), c.epoch,
		c.assignmentEpoch
	told.AssignorName = kmsg.StringPtr("sticky")
	if c.topology != nil {
		told.Topology = c.tellTopology()
	}
	for _, id := range sortedKeys(c.members) {
		told.Members = append(told.Members, c.tellMember(c.members[id]))
	}
	return told
}

// tellTopology tells the topology as it runs, with the partitions of its internal topics. Until it
// can run, it is told as the application has said it.
func (c *streamsGroup) tellTopology() *kmsg.StreamsGroupDescribeResponseGroupTopology {
	told := kmsg.NewStreamsGroupDescribeResponseGroupTopology()
	told.Epoch = c.topology.Epoch
	configured := c.configured
	if configured == nil || configured.Problem != nil {
		configured = streams.AsSaid(c.topology)
	}
	for i := range configured.Subtopologies {
		s := &configured.Subtopologies[i]
		sub := kmsg.NewStreamsGroupDescribeResponseGroupTopologySubtopology()
		sub.SubtopologyID, sub.SourceTopics, sub.RepartitionSinkTopics = s.ID, s.Sources, s.Sinks
		sub.RepartitionSourceTopics, sub.StateChangelogTopics = tellInternal(s.Repartitions),
			tellInternal(s.Changelogs)
		told.Subtopologies = append(told.Subtopologies, sub)
	}
	return &told
}

func tellInternal(topics []streams.InternalTopic) (told []kmsg.TopicInfo) {
	for _, t := range topics {
		told = append(told, kmsg.TopicInfo{
			Topic: t.Name, NumPartitions: t.Partitions, ReplicationFactor: t.ReplicationFactor,
			Configs: t.Configs,
		})
	}
	return told
}

func (c *streamsGroup) tellMember(mb *streamsMember) kmsg.StreamsGroupDescribeResponseGroupMember {
	m := kmsg.NewStreamsGroupDescribeResponseGroupMember()
	m.MemberID, m.MemberEpoch, m.InstanceID, m.RackID = mb.id, mb.epoch, mb.instanceID, mb.rackID
	m.ClientID, m.ClientHost, m.TopologyEpoch, m.ProcessID = mb.client.ID, mb.client.Host,
		mb.meta.topologyEpoch, mb.meta.processID
	if e := mb.meta.endpoint; e != nil {
		m.UserEndpoint = &kmsg.StreamsGroupDescribeResponseGroupMemberUserEndpoint{
			Host: e.Host, Port: e.Port,
		}
	}
	for _, t := range mb.meta.tags {
		m.ClientTags = append(
			m.ClientTags, kmsg.StreamsGroupDescribeResponseGroupMemberClientTag{Key: t.Key, Value: t.Value},
		)
	}
	offsets := c.offsets[mb.id]
	m.TaskOffsets, m.TaskEndOffsets = offsets.has, offsets.end
	m.Assignment, m.TargetAssignment = tellTasks(mb.assigned), tellTasks(c.target[mb.id])
	return m
}

func tellTasks(tasks roleTasks) kmsg.StreamsAssignment {
	return kmsg.StreamsAssignment{
		ActiveTasks: tasks[streams.Active].IDs(), StandbyTasks: tasks[streams.Standby].IDs(),
		WarmupTasks: tasks[streams.Warmup].IDs(),
	}
}
