package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeDelegationToken (key 41), versions 1 to 3, from the committed image: tokens that the client
// owns, asked for or may renew, and those that an ACL lets it see.
func (k *call) describeDelegationToken() {
	req, resp := k.req.Body.(*kmsg.DescribeDelegationTokenRequest), kmsg.NewPtrDescribeDelegationTokenResponse()
	secret := k.server.Config.TokenSecret()
	switch {
	case !k.mayHaveTokens():
		resp.ErrorCode = kerr.DelegationTokenRequestNotAllowed.Code
	case secret == "":
		resp.ErrorCode = kerr.DelegationTokenAuthDisabled.Code
	default:
		k.server.Image().DelegationTokens(func(t *metadata.DelegationTokenRecord) bool {
			if isAskedFor(t, req.Owners) && k.maySee(t) {
				resp.TokenDetails = append(resp.TokenDetails, describedToken(t, secret))
			}
			return true
		})
	}
	k.reply(resp)
}

func describeDelegationTokenAPI() descriptor {
	return descriptor{
		handle: (*call).describeDelegationToken,
		needs: access{
			auth.DelegationTokenResource: auth.Describe,
			auth.UserResource:            auth.DescribeTokens,
		},
	}
}

// isAskedFor: without a list all tokens are.
func isAskedFor(t *metadata.DelegationTokenRecord, owners []kmsg.DescribeDelegationTokenRequestOwner) bool {
	return owners == nil || slices.ContainsFunc(owners, func(o kmsg.DescribeDelegationTokenRequestOwner) bool {
		return isOf(t, auth.Principal{Type: o.PrincipalType, Name: o.PrincipalName}.String())
	})
}

// isOf reports whether a principal owns a token, has asked for it, or may renew it.
func isOf(t *metadata.DelegationTokenRecord, principal string) bool {
	return t.Owner == principal || t.Requester == principal || slices.Contains(t.Renewers, principal)
}

// maySee reports whether the client is told of a token, and of what proves that it has it.
func (k *call) maySee(t *metadata.DelegationTokenRecord) bool {
	return isOf(t, k.client.principal.String()) ||
		k.may(auth.DelegationTokenResource, t.ID) || k.may(auth.UserResource, t.Owner)
}
