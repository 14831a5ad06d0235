package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/controller"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// AlterUserScramCredentials (key 51), version 0: decided by the active controller, to which brokers forward it (KIP-554). Logins by SCRAM go by
// them.
func alterUserScramCredentials() controllerAPI {
	return byController[*kmsg.AlterUserSCRAMCredentialsRequest, *kmsg.AlterUserSCRAMCredentialsResponse]{
		needs: altersCluster,
		serve: decide((*controller.Controller).AlterUserScramCredentials),
		refuse: func(req *kmsg.AlterUserSCRAMCredentialsRequest, resp *kmsg.AlterUserSCRAMCredentialsResponse, f failure) {
			add := func(user string) {
				item := kmsg.NewAlterUserSCRAMCredentialsResponseResult()
				item.User, item.ErrorCode, item.ErrorMessage = user, f.code, f.message
				resp.Results = append(resp.Results, item)
			}
			for _, d := range req.Deletions {
				add(d.Name)
			}
			for _, u := range req.Upsertions {
				add(u.Name)
			}
		},
		forwarded: true,
		says: func(resp *kmsg.AlterUserSCRAMCredentialsResponse, code int16) bool {
			return slices.ContainsFunc(resp.Results, func(r kmsg.AlterUserSCRAMCredentialsResponseResult) bool { return r.ErrorCode == code })
		},
		needsSpace: func(*kmsg.AlterUserSCRAMCredentialsRequest) bool { return true },
	}
}
