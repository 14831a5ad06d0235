package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// CreateAcls (key 30), versions 1 to 3: decided by the active controller, to which brokers forward it. Without an authorizer each ACL is
// refused.
func createAcls() controllerAPI {
	return byController[*kmsg.CreateACLsRequest, *kmsg.CreateACLsResponse]{
		needs: altersCluster,
		serve: withAuthorizer((*controller.Controller).CreateACLs),
		refuse: func(req *kmsg.CreateACLsRequest, resp *kmsg.CreateACLsResponse, f failure) {
			for range req.Creations {
				resp.Results = append(resp.Results, kmsg.CreateACLsResponseResult{ErrorCode: f.code, ErrorMessage: f.message})
			}
		},
		forwarded: true,
		says: func(resp *kmsg.CreateACLsResponse, code int16) bool {
			return slices.ContainsFunc(resp.Results, func(r kmsg.CreateACLsResponseResult) bool { return r.ErrorCode == code })
		},
		needsSpace: func(*kmsg.CreateACLsRequest) bool { return true },
	}
}
