package api

import "github.com/twmb/franz-go/pkg/kmsg"

// RenewDelegationToken (key 39), versions 1 and 2: decided by the active controller. The owner and those whom the token names may.
func renewDelegationToken() controllerAPI {
	needs := free // those who may are named in the token
	return tokenAPI(needs, func(k *call, req *kmsg.RenewDelegationTokenRequest, done func(*kmsg.RenewDelegationTokenResponse)) {
		k.server.Controller.RenewDelegationToken(k.client.principal, req, done)
	}, func(_ *kmsg.RenewDelegationTokenRequest, resp *kmsg.RenewDelegationTokenResponse, f failure) {
		resp.ErrorCode, resp.ExpiryTimestamp = f.code, -1
	}, func(resp *kmsg.RenewDelegationTokenResponse) int16 { return resp.ErrorCode })
}
