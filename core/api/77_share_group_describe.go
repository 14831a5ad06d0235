package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ShareGroupDescribe (key 77), version 1: state, members and assignments of share groups (KIP-932). A
// group of another kind, or that does not exist, is not found.
func (k *call) shareGroupDescribe() {
	req := k.req.Body.(*kmsg.ShareGroupDescribeRequest)
	gather(k, req.GroupIDs, func(name string, done func(kmsg.ShareGroupDescribeResponseGroup)) {
		k.describeShareGroup(name, func(told kmsg.ShareGroupDescribeResponseGroup) {
			asked := req.IncludeAuthorizedOperations && told.ErrorCode == 0
			told.AuthorizedOperations = k.operations(asked, groupOperations, auth.GroupResource, name)
			done(told)
		})
	}, func(groups []kmsg.ShareGroupDescribeResponseGroup) {
		resp := kmsg.NewPtrShareGroupDescribeResponse()
		resp.Groups = groups
		k.reply(resp)
	})
}

func shareGroupDescribeAPI() descriptor {
	return descriptor{
		handle: (*call).shareGroupDescribe,
		yields: true,
		needs:  access{auth.GroupResource: auth.Describe, auth.TopicResource: auth.Describe},
	}
}

func (k *call) describeShareGroup(name string, done func(kmsg.ShareGroupDescribeResponseGroup)) {
	refuse := func(err *kerr.Error) {
		told := kmsg.NewShareGroupDescribeResponseGroup()
		told.GroupID, told.ErrorCode, told.ErrorMessage = name, err.Code, messageBut(err, kerr.GroupAuthorizationFailed)
		done(told)
	}
	switch {
	case !k.hasShareGroups():
		refuse(kerr.UnsupportedVersion)
	case !k.may(auth.GroupResource, name):
		refuse(kerr.GroupAuthorizationFailed)
	default:
		k.server.Groups.DescribeShareGroup(name, func(told kmsg.ShareGroupDescribeResponseGroup) {
			for i := range told.Members {
				for _, t := range told.Members[i].Assignment.TopicPartitions {
					if !k.mayWithTopic(t.Topic) {
						refuse(kerr.TopicAuthorizationFailed)
						return
					}
				}
			}
			done(told)
		})
	}
}
