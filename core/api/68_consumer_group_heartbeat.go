package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/group"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ConsumerGroupHeartbeat (key 68), versions 0 and 1: a member of a group of the consumer protocol joins, lives, leaves, says what it has and is told
// what it is to have (KIP-848). From version 1 members choose their ids (KIP-1082) and may subscribe by regular expression. Needs
// group.version 1.
func (k *call) consumerGroupHeartbeat() {
	req := k.req.Body.(*kmsg.ConsumerGroupHeartbeatRequest)
	if !k.hasConsumerGroups() {
		resp := kmsg.NewPtrConsumerGroupHeartbeatResponse()
		resp.ErrorCode, resp.ErrorMessage = kerr.UnsupportedVersion.Code, messageOf(kerr.UnsupportedVersion)
		k.reply(resp)
		return
	}
	if slices.ContainsFunc(req.SubscribedTopicNames, func(name string) bool { return !k.mayWithTopic(name) }) {
		resp := kmsg.NewPtrConsumerGroupHeartbeatResponse()
		resp.ErrorCode = kerr.TopicAuthorizationFailed.Code
		k.reply(resp)
		return
	}
	k.server.Groups.ConsumerGroupHeartbeat(req, k.groupSender(), func(resp *kmsg.ConsumerGroupHeartbeatResponse) { k.reply(resp) })
}

func consumerGroupHeartbeatAPI() descriptor {
	return descriptor{
		handle: (*call).consumerGroupHeartbeat,
		needs:  access{auth.GroupResource: auth.Read, auth.TopicResource: auth.Describe},
		about: about(func(req *kmsg.ConsumerGroupHeartbeatRequest) []subject {
			return aboutGroup(req.Group)
		}),
		refuse: refusing(func(
			_ *kmsg.ConsumerGroupHeartbeatRequest,
			resp *kmsg.ConsumerGroupHeartbeatResponse, err *kerr.Error,
		) {
			resp.ErrorCode, resp.ErrorMessage = err.Code, messageBut(err, refusedByACLs...)
		}),
		advertised: hasConsumerProtocol,
	}
}

// hasConsumerGroups reports whether the cluster has agreed on the consumer protocol. A broker that has just started and knows nothing yet
// does not say no: it coordinates no group, and says that.
func (k *call) hasConsumerGroups() bool {
	image := k.server.Image()
	return k.server.Config.Groups.Consumer && (image.Feature(group.Version) >= 1 || image.Feature(metadata.MetadataVersion) == 0)
}
