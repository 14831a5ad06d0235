package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DeleteShareGroupOffsets (key 92), version 0: a share group without members forgets topics.
func (k *call) deleteShareGroupOffsets() {
	req := k.req.Body.(*kmsg.DeleteShareGroupOffsetsRequest)
	if !k.hasShareGroups() {
		k.refuse(kerr.UnsupportedVersion)
		return
	}
	good := *req
	good.Topics = nil
	var refused []kmsg.DeleteShareGroupOffsetsResponseTopic
	for _, t := range req.Topics {
		if k.mayWithTopic(t.Topic) {
			good.Topics = append(good.Topics, t)
			continue
		}
		told := kmsg.NewDeleteShareGroupOffsetsResponseTopic()
		told.Topic, told.ErrorCode = t.Topic, kerr.TopicAuthorizationFailed.Code
		told.ErrorMessage = messageOf(kerr.TopicAuthorizationFailed)
		refused = append(refused, told)
	}
	k.server.Groups.DeleteShareOffsets(&good, func(resp *kmsg.DeleteShareGroupOffsetsResponse, err error) {
		if err != nil {
			resp = kmsg.NewPtrDeleteShareGroupOffsetsResponse()
			resp.ErrorCode, resp.ErrorMessage = codeAndWords(err)
		} else {
			resp.Topics = append(resp.Topics, refused...)
		}
		k.reply(resp)
	})
}

func deleteShareGroupOffsetsAPI() descriptor {
	return descriptor{
		handle: (*call).deleteShareGroupOffsets,
		needs:  access{auth.GroupResource: auth.Delete, auth.TopicResource: auth.Read},
		about: about(func(req *kmsg.DeleteShareGroupOffsetsRequest) []subject {
			return aboutGroup(req.GroupID)
		}),
		refuse: refusing(func(
			_ *kmsg.DeleteShareGroupOffsetsRequest,
			resp *kmsg.DeleteShareGroupOffsetsResponse, err *kerr.Error,
		) {
			resp.ErrorCode, resp.ErrorMessage = err.Code, messageOf(err)
		}),
	}
}
