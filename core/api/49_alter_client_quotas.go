package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterClientQuotas (key 49), versions 0 and 1: decided by the active controller, to which brokers forward it (KIP-546).
func alterClientQuotas() controllerAPI {
	return byController[*kmsg.AlterClientQuotasRequest, *kmsg.AlterClientQuotasResponse]{
		needs: access{auth.ClusterResource: auth.AlterConfigs},
		serve: decide((*controller.Controller).AlterClientQuotas),
		refuse: func(req *kmsg.AlterClientQuotasRequest, resp *kmsg.AlterClientQuotasResponse, f failure) {
			for _, e := range req.Entries {
				item := kmsg.NewAlterClientQuotasResponseEntry()
				item.ErrorCode, item.ErrorMessage = f.code, f.message
				for _, part := range e.Entity {
					item.Entity = append(item.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
				}
				resp.Entries = append(resp.Entries, item)
			}
		},
		forwarded: true,
		says: func(resp *kmsg.AlterClientQuotasResponse, code int16) bool {
			return slices.ContainsFunc(resp.Entries, func(r kmsg.AlterClientQuotasResponseEntry) bool { return r.ErrorCode == code })
		},
		needsSpace: func(*kmsg.AlterClientQuotasRequest) bool { return true },
	}
}
