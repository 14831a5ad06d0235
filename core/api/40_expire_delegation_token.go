package api

import "github.com/twmb/franz-go/pkg/kmsg"

// ExpireDelegationToken (key 40), versions 1 and 2: as key 39.
func expireDelegationToken() controllerAPI {
	needs := free
	return tokenAPI(needs, func(k *call, req *kmsg.ExpireDelegationTokenRequest, done func(*kmsg.ExpireDelegationTokenResponse)) {
		k.server.Controller.ExpireDelegationToken(k.client.principal, req, done)
	}, func(_ *kmsg.ExpireDelegationTokenRequest, resp *kmsg.ExpireDelegationTokenResponse, f failure) {
		resp.ErrorCode, resp.ExpiryTimestamp = f.code, -1
	}, func(resp *kmsg.ExpireDelegationTokenResponse) int16 { return resp.ErrorCode })
}
