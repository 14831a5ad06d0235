package group

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeConsumerGroup tells a consumer group's state and members (key 69, of which this is one group).
func (c *Coordinator) DescribeConsumerGroup(id string, done func(kmsg.ConsumerGroupDescribeResponseGroup)) {
	tell := func(m *machine) (kmsg.ConsumerGroupDescribeResponseGroup, error) {
		if g := m.consumer(id); g != nil {
			return g.tell(), nil
		}
		return kmsg.NewConsumerGroupDescribeResponseGroup(), refusal{
			kerr.GroupIDNotFound, fmt.Sprintf("consumer group %q not found", id),
		}
	}
	tellCommitted(c, id, tell, func(told kmsg.ConsumerGroupDescribeResponseGroup, err error) {
		if err != nil {
			told = kmsg.NewConsumerGroupDescribeResponseGroup()
			told.Group, told.ErrorCode, told.ErrorMessage = id, codeOf(err), moreThanCode(err)
		}
		done(told)
	})
}

func (c *consumerGroup) tell() kmsg.ConsumerGroupDescribeResponseGroup {
	told := kmsg.NewConsumerGroupDescribeResponseGroup()
	told.Group, told.State, told.Epoch, told.AssignmentEpoch = c.group.id, c.stateName(), c.epoch, c.assignmentEpoch
	told.AssignorName = c.assignorOf(c.subscriptions(nil))
	for _, mb := range c.sorted() {
		told.Members = append(told.Members, c.tellMember(mb))
	}
	return told
}

// The types of members that ConsumerGroupDescribe tells.
const (
	classicMemberType  = 0
	consumerMemberType = 1
)

// tellMember tells of partitions that a member must give up as its own: it is still responsible for them.
func (c *consumerGroup) tellMember(mb *consumerMember) kmsg.ConsumerGroupDescribeResponseGroupMember {
	m := kmsg.NewConsumerGroupDescribeResponseGroupMember()
	m.MemberID, m.InstanceID, m.RackID, m.MemberEpoch, m.ClientID, m.ClientHost = mb.id, mb.instanceID, mb.rackID, mb.epoch, mb.client.ID, mb.client.Host
	m.SubscribedTopics, m.SubscribedTopicRegex = mb.meta.topics, new(mb.meta.regex)
	m.Assignment.TopicPartitions = c.tellPartitions(mb.assigned.union(mb.revoking))
	m.TargetAssignment.TopicPartitions = c.tellPartitions(c.target[mb.id])
	m.MemberType = consumerMemberType
	if mb.isClassic() {
		m.MemberType = classicMemberType
	}
	return m
}

func (c *consumerGroup) tellPartitions(s partitionSet) (told []kmsg.AssignmentTopicPartition) {
	for _, t := range s.byTopic() {
		if topic := c.image().TopicByID(t.topic); topic != nil {
			told = append(told, kmsg.AssignmentTopicPartition{TopicID: t.topic, Topic: topic.Name, Partitions: t.partitions})
		}
	}
	return told
}
