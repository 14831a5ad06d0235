package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// What StreamsGroupDescribe can say about the description of a topology (KIP-1331).
const (
	descriptionNotRequested = 0
	descriptionNotStored    = 1
)

// StreamsGroupDescribe (key 89), versions 0 and 1: state, topology, members and tasks of streams
// groups (KIP-1071). A group that does not exist, or is of another kind, is not found. From version
// 1 a client may ask for the description of the topology. Kafka keeps that in a plugin, and this
// broker has none. Needs streams.version 1.
func (k *call) streamsGroupDescribe() {
	req := k.req.Body.(*kmsg.StreamsGroupDescribeRequest)
	gather(k, req.Groups, func(name string, done func(kmsg.StreamsGroupDescribeResponseGroup)) {
		k.describeStreamsGroup(name, func(told kmsg.StreamsGroupDescribeResponseGroup) {
			asked := req.IncludeAuthorizedOperations && told.ErrorCode == 0
			told.AuthorizedOperations = k.operations(asked, groupOperations, auth.GroupResource, name)
			if req.IncludeTopologyDescription && told.ErrorCode == 0 {
				told.TopologyDescriptionStatus = descriptionNotStored
			}
			done(told)
		})
	}, func(groups []kmsg.StreamsGroupDescribeResponseGroup) {
		resp := kmsg.NewPtrStreamsGroupDescribeResponse()
		resp.Groups = groups
		k.reply(resp)
	})
}

func streamsGroupDescribeAPI() descriptor {
	return descriptor{
		handle:     (*call).streamsGroupDescribe,
		yields:     true,
		needs:      access{auth.GroupResource: auth.Describe, auth.TopicResource: auth.Describe},
		advertised: hasStreamsProtocol,
	}
}

func (k *call) describeStreamsGroup(
	name string, done func(kmsg.StreamsGroupDescribeResponseGroup),
) {
	refuse := func(err *kerr.Error) {
		told := kmsg.NewStreamsGroupDescribeResponseGroup()
		told.Group, told.ErrorCode, told.ErrorMessage = name, err.Code, messageBut(err, kerr.GroupAuthorizationFailed)
		done(told)
	}
	switch {
	case !k.hasStreamsGroups():
		refuse(kerr.UnsupportedVersion)
	case !k.may(auth.GroupResource, name):
		refuse(kerr.GroupAuthorizationFailed)
	default:
		k.server.Groups.DescribeStreamsGroup(name, func(told kmsg.StreamsGroupDescribeResponseGroup) {
			if !k.seesTopology(told.Topology) {
				refuse(kerr.TopicAuthorizationFailed)
				return
			}
			done(told)
		})
	}
}

// seesTopology reports whether the client may see all topics of a topology.
func (k *call) seesTopology(t *kmsg.StreamsGroupDescribeResponseGroupTopology) bool {
	if t == nil {
		return true
	}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		names := append(
			s.SourceTopics[:len(s.SourceTopics):len(s.SourceTopics)], s.RepartitionSinkTopics...,
		)
		for _, internal := range [][]kmsg.TopicInfo{s.RepartitionSourceTopics, s.StateChangelogTopics} {
			for _, topic := range internal {
				names = append(names, topic.Topic)
			}
		}
		for _, name := range names {
			if !k.mayWithTopic(name) {
				return false
			}
		}
	}
	return true
}
