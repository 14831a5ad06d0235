package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ShareVersion is the feature that lets share groups be: level 1 (KIP-932).
const ShareVersion = "share.version"

// ShareVersionDeadLetters is the level that gives them dead-letter topics (KIP-1191).
const ShareVersionDeadLetters = 2

// ShareGroupHeartbeat (key 76), version 1: a member of a share group joins, lives, leaves, and is told
// what it is to fetch. Needs share.version 1.
func (k *call) shareGroupHeartbeat() {
	req := k.req.Body.(*kmsg.ShareGroupHeartbeatRequest)
	hidden := func(name string) bool { return !k.mayWithTopic(name) }
	switch {
	case !k.hasShareGroups():
		k.refuse(kerr.UnsupportedVersion)
	case slices.ContainsFunc(req.SubscribedTopicNames, hidden):
		k.refuse(kerr.TopicAuthorizationFailed)
	default:
		k.server.Groups.ShareGroupHeartbeat(req, k.groupSender(), func(resp *kmsg.ShareGroupHeartbeatResponse) {
			k.reply(resp)
		})
	}
}

func shareGroupHeartbeatAPI() descriptor {
	return descriptor{
		handle: (*call).shareGroupHeartbeat,
		needs:  access{auth.GroupResource: auth.Read, auth.TopicResource: auth.Describe},
		about: about(func(req *kmsg.ShareGroupHeartbeatRequest) []subject {
			return aboutGroup(req.GroupID)
		}),
		refuse: refusing(func(
			_ *kmsg.ShareGroupHeartbeatRequest, resp *kmsg.ShareGroupHeartbeatResponse, err *kerr.Error,
		) {
			resp.ErrorCode, resp.ErrorMessage = err.Code, messageBut(err, refusedByACLs...)
		}),
	}
}

// hasShareGroups reports whether the cluster has agreed on share groups; see hasConsumerGroups.
func (k *call) hasShareGroups() bool {
	image := k.server.Image()
	return image.Feature(ShareVersion) >= 1 || image.Feature(metadata.MetadataVersion) == 0
}
