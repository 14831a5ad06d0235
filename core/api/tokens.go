package api

import (
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// mayHaveTokens reports whether a client may ask for delegation tokens. It has to prove who it is, and
// not by such a token: whoever finds one could otherwise make others before it ends.
func (k *call) mayHaveTokens() bool {
	isKnown := k.client.principal != auth.Anonymous && !k.client.byToken
	return isKnown && (k.conn == nil || k.conn.arrivedOn.guard.protocol != config.Plaintext)
}

// tokenAPI is byController for delegation tokens, which need a client that may have them.
func tokenAPI[Q kmsg.Request, R kmsg.Response](
	needs access, serve func(*call, Q, func(R)), refuse func(Q, R, failure), codeOf func(R) int16,
) controllerAPI {
	a := byController[Q, R]{
		needs: needs, refuse: refuse, forwarded: true, needsSpace: func(Q) bool { return true },
		says: func(resp R, code int16) bool { return codeOf(resp) == code },
	}
	a.serve = func(k *call, req Q, done func(R)) {
		if !k.mayHaveTokens() {
			done(a.refusal(req, kerr.DelegationTokenRequestNotAllowed).(R))
			return
		}
		serve(k, req, done)
	}
	a.onBroker = func(k *call) {
		if !k.mayHaveTokens() {
			k.reply(a.refusal(k.req.Body, kerr.DelegationTokenRequestNotAllowed))
			return
		}
		k.forwardToController()
	}
	return a
}

// ownerOf is for whom a token is asked: who asks, or somebody named.
func ownerOf(from auth.Principal, req *kmsg.CreateDelegationTokenRequest) auth.Principal {
	if name := req.OwnerPrincipalName; name != nil && *name != "" && req.OwnerPrincipalType != nil {
		return auth.Principal{Type: *req.OwnerPrincipalType, Name: *name}
	}
	return from
}

// describedToken is a token as clients are told of it, with what proves that they have it.
func describedToken(t *metadata.DelegationTokenRecord, secret string) kmsg.DescribeDelegationTokenResponseTokenDetail {
	d := kmsg.NewDescribeDelegationTokenResponseTokenDetail()
	owner, _ := auth.ParsePrincipal(t.Owner)
	requester, _ := auth.ParsePrincipal(t.Requester)
	d.PrincipalType, d.PrincipalName = owner.Type, owner.Name
	d.TokenRequesterPrincipalType, d.TokenRequesterPrincipalName = requester.Type, requester.Name
	d.IssueTimestamp, d.ExpiryTimestamp, d.MaxTimestamp = t.Issued, t.Expires, t.Most
	d.TokenID, d.HMAC = t.ID, auth.TokenHMAC(secret, t.ID)
	for _, r := range t.Renewers {
		p, _ := auth.ParsePrincipal(r)
		d.Renewers = append(d.Renewers, kmsg.DescribeDelegationTokenResponseTokenDetailRenewer{PrincipalType: p.Type, PrincipalName: p.Name})
	}
	return d
}
