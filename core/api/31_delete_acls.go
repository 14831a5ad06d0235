package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DeleteAcls (key 31), versions 1 to 3: decided by the active controller, to which brokers forward it. Without an authorizer each filter is
// refused.
func deleteAcls() controllerAPI {
	return byController[*kmsg.DeleteACLsRequest, *kmsg.DeleteACLsResponse]{
		needs: altersCluster,
		serve: withAuthorizer((*controller.Controller).DeleteACLs),
		refuse: func(req *kmsg.DeleteACLsRequest, resp *kmsg.DeleteACLsResponse, f failure) {
			for range req.Filters {
				resp.Results = append(resp.Results, kmsg.DeleteACLsResponseResult{ErrorCode: f.code, ErrorMessage: f.message})
			}
		},
		forwarded: true,
		says: func(resp *kmsg.DeleteACLsResponse, code int16) bool {
			return slices.ContainsFunc(resp.Results, func(r kmsg.DeleteACLsResponseResult) bool { return r.ErrorCode == code })
		},
	}
}
