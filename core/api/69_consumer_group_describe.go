package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ConsumerGroupDescribe (key 69), versions 0 and 1: state, members and assignments of groups of the consumer protocol (KIP-848); from version 1
// which protocol each member speaks. One of another kind, or that does not exist, is not found. Needs group.version 1.
func (k *call) consumerGroupDescribe() {
	req := k.req.Body.(*kmsg.ConsumerGroupDescribeRequest)
	gather(k, req.Groups, func(name string, done func(kmsg.ConsumerGroupDescribeResponseGroup)) {
		k.describeConsumerGroup(name, func(told kmsg.ConsumerGroupDescribeResponseGroup) {
			asked := req.IncludeAuthorizedOperations && told.ErrorCode == 0
			told.AuthorizedOperations = k.operations(asked, groupOperations, auth.GroupResource, name)
			done(told)
		})
	}, func(groups []kmsg.ConsumerGroupDescribeResponseGroup) {
		resp := kmsg.NewPtrConsumerGroupDescribeResponse()
		resp.Groups = groups
		k.reply(resp)
	})
}

func consumerGroupDescribeAPI() descriptor {
	return descriptor{
		handle:     (*call).consumerGroupDescribe,
		yields:     true,
		needs:      access{auth.GroupResource: auth.Describe, auth.TopicResource: auth.Describe},
		advertised: hasConsumerProtocol,
	}
}

func (k *call) describeConsumerGroup(name string, done func(kmsg.ConsumerGroupDescribeResponseGroup)) {
	refuse := func(err *kerr.Error) {
		told := kmsg.NewConsumerGroupDescribeResponseGroup()
		told.Group, told.ErrorCode, told.ErrorMessage = name, err.Code, messageBut(err, kerr.GroupAuthorizationFailed)
		done(told)
	}
	switch {
	case !k.hasConsumerGroups():
		refuse(kerr.UnsupportedVersion)
	case !k.may(auth.GroupResource, name):
		refuse(kerr.GroupAuthorizationFailed)
	default:
		k.server.Groups.DescribeConsumerGroup(name, func(told kmsg.ConsumerGroupDescribeResponseGroup) {
			if !k.seesAssignments(&told) {
				refuse(kerr.TopicAuthorizationFailed)
				return
			}
			done(told)
		})
	}
}

// seesAssignments reports whether the client may see all topics that a group's members have or are to have.
func (k *call) seesAssignments(g *kmsg.ConsumerGroupDescribeResponseGroup) bool {
	for i := range g.Members {
		m := &g.Members[i]
		for _, t := range m.Assignment.TopicPartitions {
			if !k.mayWithTopic(t.Topic) {
				return false
			}
		}
		for _, t := range m.TargetAssignment.TopicPartitions {
			if !k.mayWithTopic(t.Topic) {
				return false
			}
		}
	}
	return true
}
