package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DeleteGroups (key 42), versions 0 to 3: groups without members go, each on its own, with their
// offsets. The text that version 3 has room for is only for what a plugin of Kafka's failed to
// delete.
func (k *call) deleteGroups() {
	req := k.req.Body.(*kmsg.DeleteGroupsRequest)
	gather(k, req.Groups, func(name string, done func(kmsg.DeleteGroupsResponseGroup)) {
		k.deleteGroup(name, func(err error) {
			done(kmsg.DeleteGroupsResponseGroup{Group: name, ErrorCode: wire.Code(err)})
		})
	}, func(groups []kmsg.DeleteGroupsResponseGroup) {
		resp := kmsg.NewPtrDeleteGroupsResponse()
		resp.Groups = groups
		k.reply(resp)
	})
}

func deleteGroupsAPI() descriptor {
	return descriptor{
		handle: (*call).deleteGroups,
		yields: true,
		needs:  access{auth.GroupResource: auth.Delete},
	}
}

func (k *call) deleteGroup(name string, done func(error)) {
	if !k.may(auth.GroupResource, name) {
		done(kerr.GroupAuthorizationFailed)
		return
	}
	k.server.Groups.DeleteGroup(name, done)
}
