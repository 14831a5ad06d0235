package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeGroups (key 15), versions 0 to 6: state and members of classic groups. One that does not exist is "Dead"; from version 6
// that is an error (KIP-1043).
func (k *call) describeGroups() {
	req := k.req.Body.(*kmsg.DescribeGroupsRequest)
	gather(k, req.Groups, func(name string, done func(kmsg.DescribeGroupsResponseGroup)) {
		k.describeGroup(name, req.Version, func(told kmsg.DescribeGroupsResponseGroup) {
			asked := req.IncludeAuthorizedOperations && told.ErrorCode == 0
			told.AuthorizedOperations = k.operations(asked, groupOperations, auth.GroupResource, name)
			done(told)
		})
	}, func(groups []kmsg.DescribeGroupsResponseGroup) {
		resp := kmsg.NewPtrDescribeGroupsResponse()
		resp.Groups = groups
		k.reply(resp)
	})
}

func describeGroupsAPI() descriptor {
	return descriptor{
		handle: (*call).describeGroups,
		yields: true,
		needs:  access{auth.GroupResource: auth.Describe},
	}
}

func (k *call) describeGroup(name string, version int16, done func(kmsg.DescribeGroupsResponseGroup)) {
	if k.may(auth.GroupResource, name) {
		k.server.Groups.DescribeGroup(name, version, done)
		return
	}
	told := kmsg.NewDescribeGroupsResponseGroup()
	told.Group, told.ErrorCode = name, kerr.GroupAuthorizationFailed.Code
	done(told)
}

// once is the names without repetitions: an answer is many times the size of a name.
func once(names []string) (distinct []string) {
	seen := make(map[string]bool, len(names))
	for _, name := range names {
		if !seen[name] {
			seen[name] = true
			distinct = append(distinct, name)
		}
	}
	return distinct
}
