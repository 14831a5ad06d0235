package controller

import (
	"crypto/subtle"
	"encoding/base64"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
)

// Tokens is how delegation tokens are given out.
type Tokens struct {
	Secret   string        // delegation.token.secret.key; empty: there are none
	Most     time.Duration // how long a token can be renewed
	RenewFor time.Duration // until it has to be renewed
	Sweep    time.Duration // how often expired ones are removed
}

// tokenFault says why there are no tokens now; nil: there are.
func (c *Controller) tokenFault() *kerr.Error {
	switch {
	case !c.Active():
		return kerr.NotController
	case c.cfg.Tokens.Secret == "":
		return kerr.DelegationTokenAuthDisabled
	case c.img.MetadataVersion() < metadata.VersionTokens:
		return kerr.UnsupportedVersion
	}
	return nil
}

// CreateDelegationToken gives the principal from a token. Clients that have the token can act for
// owner, for a time (KIP-48).
func (c *Controller) CreateDelegationToken(from, owner auth.Principal, req *kmsg.CreateDelegationTokenRequest, done func(*kmsg.CreateDelegationTokenResponse)) {
	failed := func(err *kerr.Error) *kmsg.CreateDelegationTokenResponse { return CreatedToken(from, owner, err.Code) }
	if err := c.tokenFault(); err != nil {
		done(failed(err))
		return
	}
	now, t := c.env.Loop.UnixMilli(), c.cfg.Tokens
	most := t.Most.Milliseconds()
	if req.MaxLifetimeMillis > 0 {
		most = min(most, req.MaxLifetimeMillis)
	}
	id := c.newID()
	r := &metadata.DelegationTokenRecord{
		Owner: owner.String(), Requester: from.String(), Issued: now, Most: now + most, Expires: now + min(most, t.RenewFor.Milliseconds()),
		ID: base64.RawURLEncoding.EncodeToString(id[:]),
	}
	for _, renewer := range req.Renewers {
		if renewer.PrincipalType != auth.UserType {
			done(failed(kerr.InvalidPrincipalType))
			return
		}
		r.Renewers = append(r.Renewers, auth.User(renewer.PrincipalName).String())
	}
	resp := CreatedToken(from, owner, 0)
	resp.IssueTimestamp, resp.ExpiryTimestamp, resp.MaxTimestamp = r.Issued, r.Expires, r.Most
	resp.TokenID, resp.HMAC = r.ID, auth.TokenHMAC(t.Secret, r.ID)
	answer(c, []metadata.Record{r}, resp, failed, done)
}

// CreatedToken is an answer without a token.
func CreatedToken(from, owner auth.Principal, code int16) *kmsg.CreateDelegationTokenResponse {
	resp := kmsg.NewPtrCreateDelegationTokenResponse()
	resp.ErrorCode, resp.PrincipalType, resp.PrincipalName = code, owner.Type, owner.Name
	resp.TokenRequesterPrincipalType, resp.TokenRequesterPrincipalName = from.Type, from.Name
	return resp
}

// tokenToChange finds the token of an HMAC that from may renew and expire. Unless ended is true, the
// token must not have ended.
func (c *Controller) tokenToChange(
	from auth.Principal, hmac []byte, ended bool,
) (*metadata.DelegationTokenRecord, *kerr.Error) {
	if err := c.tokenFault(); err != nil {
		return nil, err
	}
	var found *metadata.DelegationTokenRecord
	c.img.DelegationTokens(func(t *metadata.DelegationTokenRecord) bool {
		if subtle.ConstantTimeCompare(auth.TokenHMAC(c.cfg.Tokens.Secret, t.ID), hmac) == 1 {
			found = t
		}
		return found == nil
	})
	switch {
	case found == nil:
		return nil, kerr.DelegationTokenNotFound
	case !ended && found.Expires < c.env.Loop.UnixMilli():
		return nil, kerr.DelegationTokenExpired
	case found.Owner != from.String() && !slices.Contains(found.Renewers, from.String()):
		return nil, kerr.DelegationTokenOwnerMismatch
	}
	return found, nil
}

// until is the token with another end, which cannot be later than its last.
func until(t *metadata.DelegationTokenRecord, end int64) *metadata.DelegationTokenRecord {
	changed := *t
	changed.Expires = min(t.Most, end)
	return &changed
}

// RenewDelegationToken has a token last longer.
func (c *Controller) RenewDelegationToken(from auth.Principal, req *kmsg.RenewDelegationTokenRequest, done func(*kmsg.RenewDelegationTokenResponse)) {
	failed := func(err *kerr.Error) *kmsg.RenewDelegationTokenResponse {
		return &kmsg.RenewDelegationTokenResponse{ErrorCode: err.Code}
	}
	t, err := c.tokenToChange(from, req.HMAC, false)
	if err != nil {
		done(failed(err))
		return
	}
	period := c.cfg.Tokens.RenewFor.Milliseconds()
	if req.RenewTimeMillis > 0 {
		period = min(period, req.RenewTimeMillis)
	}
	t = until(t, c.env.Loop.UnixMilli()+period)
	answer(c, []metadata.Record{t}, &kmsg.RenewDelegationTokenResponse{ExpiryTimestamp: t.Expires}, failed, done)
}

// ExpireDelegationToken has a token end sooner, or at once.
func (c *Controller) ExpireDelegationToken(from auth.Principal, req *kmsg.ExpireDelegationTokenRequest, done func(*kmsg.ExpireDelegationTokenResponse)) {
	failed := func(err *kerr.Error) *kmsg.ExpireDelegationTokenResponse {
		return &kmsg.ExpireDelegationTokenResponse{ErrorCode: err.Code}
	}
	atOnce, now := req.ExpiryPeriodMillis < 0, c.env.Loop.UnixMilli()
	t, err := c.tokenToChange(from, req.HMAC, atOnce)
	switch {
	case err != nil:
		done(failed(err))
	case atOnce:
		gone := &metadata.RemoveDelegationTokenRecord{ID: t.ID}
		resp := &kmsg.ExpireDelegationTokenResponse{ExpiryTimestamp: now}
		answer(c, []metadata.Record{gone}, resp, failed, done)
	default:
		// A period that leads beyond the last end, or beyond all time, ends there.
		t = until(t, now+min(req.ExpiryPeriodMillis, t.Most-now))
		answer(c, []metadata.Record{t}, &kmsg.ExpireDelegationTokenResponse{ExpiryTimestamp: t.Expires}, failed, done)
	}
}

// maxTokensPerSweep bounds one batch.
const maxTokensPerSweep = 1000

// scheduleSweep removes expired tokens now and then, while this controller is active.
func (c *Controller) scheduleSweep() {
	if c.cfg.Tokens.Secret == "" || c.cfg.Tokens.Sweep <= 0 {
		return
	}
	epoch := c.epoch
	c.tokenSweep = c.env.Loop.AfterFunc(c.cfg.Tokens.Sweep, func() {
		if c.epoch != epoch {
			return
		}
		c.sweepTokens()
		if c.epoch == epoch {
			c.scheduleSweep()
		}
	})
}

func (c *Controller) sweepTokens() {
	if !c.env.MayExpire() {
		return
	}
	var records []metadata.Record
	most := c.env.Buggify.Threshold("controller/expired-tokens", maxTokensPerSweep)
	now := c.env.Loop.UnixMilli()
	c.img.DelegationTokens(func(t *metadata.DelegationTokenRecord) bool {
		if t.Expires < now {
			records = append(records, &metadata.RemoveDelegationTokenRecord{ID: t.ID})
		}
		return len(records) < most
	})
	if len(records) == 0 {
		return
	}
	c.write(records, func(err error) {
		if err == nil && len(records) == most {
			c.sweepTokens() // there may be more
		}
	})
}
