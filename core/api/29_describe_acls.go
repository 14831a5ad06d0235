package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// noAuthorizer says why there are no ACLs.
var noAuthorizer = "no authorizer is configured (authorizer.class.name), so every request is allowed"

// DescribeAcls (key 29), versions 1 to 3, from the committed image. Without an authorizer there are none.
func (k *call) describeAcls() {
	req := k.req.Body.(*kmsg.DescribeACLsRequest)
	resp := kmsg.NewPtrDescribeACLsResponse()
	filter := auth.Filter{
		Type: auth.ResourceType(req.ResourceType), Name: req.ResourceName, Pattern: auth.PatternType(req.ResourcePatternType),
		Principal: req.Principal, Host: req.Host, Operation: auth.Operation(req.Operation), Permission: auth.Permission(req.PermissionType),
	}
	switch {
	case k.server.authorizer == nil:
		resp.ErrorCode, resp.ErrorMessage = kerr.SecurityDisabled.Code, &noAuthorizer
	case !filter.IsKnown():
		resp.ErrorCode, resp.ErrorMessage = kerr.InvalidRequest.Code, &kerr.InvalidRequest.Description
	default:
		k.server.Image().ACLs().Each(func(a *auth.ACL) bool {
			if filter.Takes(a) {
				describeACL(resp, a)
			}
			return true
		})
	}
	k.reply(resp)
}

func describeAclsAPI() descriptor {
	return descriptor{
		handle: (*call).describeAcls,
		needs:  describesCluster,
		refuse: refusing(func(
			_ *kmsg.DescribeACLsRequest, resp *kmsg.DescribeACLsResponse, err *kerr.Error,
		) {
			resp.ErrorCode, resp.ErrorMessage = err.Code, messageOf(err)
		}),
	}
}

// describeACL adds an ACL to those of its pattern, which is the last one if there are any: they come in that order.
func describeACL(resp *kmsg.DescribeACLsResponse, a *auth.ACL) {
	kind, pattern := kmsg.ACLResourceType(a.Type), kmsg.ACLResourcePatternType(a.Pattern)
	n := len(resp.Resources)
	if n == 0 || resp.Resources[n-1].ResourceType != kind || resp.Resources[n-1].ResourceName != a.Name || resp.Resources[n-1].ResourcePatternType != pattern {
		r := kmsg.NewDescribeACLsResponseResource()
		r.ResourceType, r.ResourceName, r.ResourcePatternType = kind, a.Name, pattern
		resp.Resources = append(resp.Resources, r)
		n++
	}
	told := kmsg.NewDescribeACLsResponseResourceACL()
	told.Principal, told.Host = a.Principal, a.Host
	told.Operation, told.PermissionType = kmsg.ACLOperation(a.Operation), kmsg.ACLPermissionType(a.Permission)
	acls := &resp.Resources[n-1].ACLs
	if last := len(*acls) - 1; last < 0 || !sameACL(&(*acls)[last], &told) {
		*acls = append(*acls, told)
	}
}

func sameACL(a, b *kmsg.DescribeACLsResponseResourceACL) bool {
	return a.Principal == b.Principal && a.Host == b.Host && a.Operation == b.Operation && a.PermissionType == b.PermissionType
}
