package client

import (
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

// tokenOwner is a user who logs in with a password, and makes, renews, expires and lists tokens.
type tokenOwner struct {
	*saslSession
	visitor
	tokens *tokens
	name   string
	left   int // requests
}

func (t *tokens) visitAsOwner(broker int32) {
	name := cluster.Owners[t.rand.IntN(len(cluster.Owners))]
	o := &tokenOwner{saslSession: newSASLSession(t.Client, broker, t.later), tokens: t, name: name, left: 1 + t.rand.IntN(4)}
	o.visitor = t.visitor(name, auth.User(name).String())
	o.logIn(plain.Auth{User: name, Pass: cluster.Password}.AsMechanism(), func() {}, func(_ time.Duration, code int16) {
		if code != 0 {
			t.judge(name+" was rejected with the correct password", broker)
		}
		o.next()
	})
}

// next asks for one of several things, or ends the visit.
func (o *tokenOwner) next() {
	if o.left == 0 || o.tokens.over {
		o.hangUp()
		o.tokens.later()
		return
	}
	o.left--
	switch o.rand.IntN(6) {
	case 0, 1:
		o.create()
	case 2:
		o.list()
	default:
		if len(o.tokens.given) == 0 {
			o.create()
			return
		}
		o.change(o.tokens.drawToken())
	}
}

func (o *tokenOwner) nextLater() { o.Loop.After(o.tokens.drawPause(), o.next) }

// create makes a token for the user itself or for the other one, whom it may let renew the token.
func (o *tokenOwner) create() {
	broker, owner := o.link.Broker, cluster.Owners[o.rand.IntN(len(cluster.Owners))]
	req := kmsg.NewPtrCreateDelegationTokenRequest()
	req.Version, req.MaxLifetimeMillis = 3, 500+o.rand.Int64N(8000)
	if owner != o.name {
		kind := auth.UserType
		req.OwnerPrincipalType, req.OwnerPrincipalName = &kind, &owner
	}
	if renewer := cluster.Owners[o.rand.IntN(len(cluster.Owners))]; o.rand.IntN(2) == 0 {
		req.Renewers = []kmsg.CreateDelegationTokenRequestRenewer{{PrincipalType: auth.UserType, PrincipalName: renewer}}
	}
	acts := o.expect(o.all.cluster.Controllers(), actingFor(auth.User(owner).String(), o.principal, auth.CreateTokens))
	o.ask(req, func(resp kmsg.Response) {
		r := resp.(*kmsg.CreateDelegationTokenResponse)
		switch {
		case r.ErrorCode == 0:
			if owner != o.name {
				acts("received a token of "+owner, broker, true)
			}
			o.judgeNew(req, r, owner)
		case r.ErrorCode == kerr.DelegationTokenAuthorizationFailed.Code && owner == o.name:
			o.tokens.judge(o.name+" was denied a token of its own", broker)
		}
		o.nextLater()
	})
}

// judgeNew compares a new token with what was asked for, and keeps it.
func (o *tokenOwner) judgeNew(req *kmsg.CreateDelegationTokenRequest, r *kmsg.CreateDelegationTokenResponse, owner string) {
	token := &check.Token{
		ID: strings.Clone(r.TokenID), HMAC: slices.Clone(r.HMAC),
		Owner: auth.User(owner).String(), Requester: o.principal, Most: r.MaxTimestamp,
	}
	for _, renewer := range req.Renewers {
		token.Renewers = append(token.Renewers, auth.User(renewer.PrincipalName).String())
	}
	o.tokens.judge(token.JudgeNew(r, req.MaxLifetimeMillis), o.link.Broker)
	seenBy(o.all.cluster.Machines, token)
	o.tokens.keep(token)
	o.tokens.note("token-made", token)
}

// change renews a token, has it end soon or takes it back, which only its owner and its renewers may.
func (o *tokenOwner) change(token *check.Token) {
	controllers := o.all.cluster.Controllers()
	before := seenBy(controllers, token)
	answered := func(code int16, ends int64) {
		if code == 0 {
			o.tokens.note("token-changed", token)
			o.tokens.judge(token.JudgeChange(o.principal, before, seenBy(controllers, token), ends), o.link.Broker)
		}
		o.nextLater()
	}
	if o.rand.IntN(2) == 0 {
		renew := kmsg.NewPtrRenewDelegationTokenRequest()
		renew.Version, renew.HMAC, renew.RenewTimeMillis = 2, token.HMAC, o.rand.Int64N(9000)
		o.ask(renew, func(resp kmsg.Response) {
			r := resp.(*kmsg.RenewDelegationTokenResponse)
			answered(r.ErrorCode, r.ExpiryTimestamp)
		})
		return
	}
	expire := kmsg.NewPtrExpireDelegationTokenRequest()
	expire.Version, expire.HMAC, expire.ExpiryPeriodMillis = 2, token.HMAC, -1
	if o.rand.IntN(2) == 0 {
		expire.ExpiryPeriodMillis = o.rand.Int64N(1000)
	}
	o.ask(expire, func(resp kmsg.Response) {
		r := resp.(*kmsg.ExpireDelegationTokenResponse)
		if r.ErrorCode != 0 || expire.ExpiryPeriodMillis >= 0 {
			answered(r.ErrorCode, r.ExpiryTimestamp)
			return
		}
		o.tokens.note("token-removed", token)
		o.tokens.judge(token.JudgeRemoval(o.principal, before), o.link.Broker)
		token.TakenBack(o.all.cluster.MetadataEnd())
		o.nextLater()
	})
}

// list asks for all tokens that the user may see.
func (o *tokenOwner) list() {
	n := o.all.cluster.ByID(o.link.Broker)
	before, acls := check.TokensIn(n.Moment().Image), n.ACLs()
	req := kmsg.NewPtrDescribeDelegationTokenRequest()
	req.Version = 3
	o.ask(req, func(resp kmsg.Response) {
		r, after := resp.(*kmsg.DescribeDelegationTokenResponse), n.Moment().Image
		if r.ErrorCode == 0 && after != nil && n.ACLs() == acls {
			listed := map[string]string{}
			for _, d := range r.TokenDetails {
				listed[d.TokenID] = auth.Principal{Type: d.PrincipalType, Name: d.PrincipalName}.String()
			}
			o.tokens.judge(check.JudgeList(o.principal, listed, before, after, func(owner string) bool {
				right := actingFor(owner, o.principal, auth.DescribeTokens)
				return allows(acls, &right)
			}), o.link.Broker)
		}
		o.nextLater()
	})
}
