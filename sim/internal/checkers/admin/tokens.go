// Package admin has the rules for delegation tokens (I19) and for a rebalance (I38).
package admin

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Token is a delegation token as a client was given it (KIP-48).
type Token struct {
	ID               string
	HMAC             []byte
	Owner, Requester string // principals in their text form, as Renewers
	Renewers         []string
	Most             int64 // Unix time in ms after which no renewal keeps it
	// the lowest metadata offset at which a node had it; 0: no node was seen with it
	knownAt int64
	goneBy  int64 // the metadata offset by which it was taken back; 0: it was not
}

// Moment is what a node knows at one time.
type Moment struct {
	Image     *metadata.Image // which changes later; nil: the node is down
	At        scheduler.Instant
	UnixMilli int64
	ClockSets uint64 // how often its wall clock was set
}

// TokenSight is what a node knew of a token at one moment.
type TokenSight struct {
	Moment
	record  *metadata.DelegationTokenRecord // nil: the node had none
	removed bool                            // the node had removed it, or should have
}

// TakenBack is told that an owner or renewer took the token back. end is an offset at or beyond the
// end of the metadata log.
func (t *Token) TakenBack(end int64) { t.goneBy = end }

// Seen looks up the token in what a node knows.
//
// A node without the token has either removed it or has not heard of it yet. Its metadata offset
// tells which: a token is removed at most once, and never comes back. Only `lockstepd recover` may
// lose a removal, and the quorum's checkers confirm that no surviving disk had it.
func (t *Token) Seen(m Moment) TokenSight {
	s := TokenSight{Moment: m}
	if m.Image == nil {
		return s
	}
	s.record = m.Image.DelegationToken(t.ID)
	switch offset := m.Image.Offset(); {
	case s.record == nil:
		s.removed = t.knownAt != 0 && offset >= t.knownAt
	case t.goneBy != 0 && offset >= t.goneBy && offset-t.goneBy < recoveryLeap:
		s.removed = true
	case t.knownAt == 0 || offset < t.knownAt:
		t.knownAt = offset
	}
	return s
}

func (s *TokenSight) hasExpired() bool { return s.record.Expires <= s.UnixMilli }

// isSteady reports whether the node had the same record of the token all the time, and a clock that
// nothing but time moved.
func isSteady(before, after *TokenSight) bool {
	return before.record != nil && before.record == after.record &&
		before.ClockSets == after.ClockSets
}

// JudgeLogin says what is wrong with the answer to a login by the token; empty: nothing. The node
// was looked at when it was asked and when the answer came.
func (t *Token) JudgeLogin(before, after TokenSight, letIn bool) string {
	steady := isSteady(&before, &after)
	switch {
	case letIn && before.removed:
		return "a client authenticated with a revoked delegation token"
	case letIn && steady && before.hasExpired():
		return "a client authenticated with an expired delegation token"
	case !letIn && steady && !after.hasExpired() && !after.removed:
		return "a client was rejected with a valid delegation token"
	}
	return ""
}

// SessionEnd is by when a session is over that a login by a token has opened; 0: that is not known.
func SessionEnd(before, after TokenSight) scheduler.Instant {
	if !isSteady(&before, &after) {
		return 0
	}
	end := func(s *TokenSight) scheduler.Instant {
		return s.At.Add(time.Duration(s.record.Expires-s.UnixMilli) * time.Millisecond)
	}
	// wall clocks are read in whole milliseconds
	return max(end(&before), end(&after)).Add(time.Millisecond)
}

// JudgeLifetime says what is wrong with how long a session lasts by the broker's last answer to a
// login; empty: nothing.
func JudgeLifetime(before, after TokenSight, lifetime time.Duration) string {
	end := SessionEnd(before, after)
	switch {
	case end == 0:
	case lifetime == 0 && end > after.At.Add(2*time.Millisecond):
		return "a client that authenticated with a delegation token received no session " +
			"lifetime"
	case before.At.Add(lifetime) > end:
		return "a client received a session lifetime that outlasts its delegation token"
	}
	return ""
}

// JudgeNew says what is wrong with a new token that was to last at most lifetime, in ms; empty:
// nothing.
func (t *Token) JudgeNew(r *kmsg.CreateDelegationTokenResponse, lifetime int64) string {
	owner := auth.Principal{Type: r.PrincipalType, Name: r.PrincipalName}.String()
	requester := auth.Principal{Type: r.TokenRequesterPrincipalType,
		Name: r.TokenRequesterPrincipalName}.String()
	switch {
	case owner != t.Owner:
		return requester + " requested a token for " + t.Owner + " and received one for " + owner
	case requester != t.Requester:
		return "a token that " + t.Requester + " requested has the requester " + requester
	case r.ExpiryTimestamp > r.MaxTimestamp || r.MaxTimestamp > r.IssueTimestamp+lifetime:
		return "a new token has a longer lifetime than was requested"
	}
	return ""
}

// JudgeRemoval says what is wrong when a user was allowed to expire the token at once; empty:
// nothing. As in Kafka, the controller also removes a token that has expired already, and responds
// with its current time, which may be after the token's maximum lifetime.
func (t *Token) JudgeRemoval(user string, before []TokenSight) string {
	if user != t.Owner && !slices.Contains(t.Renewers, user) {
		return user + " removed a token without being its owner or a renewer"
	}
	if slices.ContainsFunc(before, func(s TokenSight) bool { return s.removed }) {
		return "a token was removed twice"
	}
	return ""
}

// JudgeChange says what is wrong when a user was allowed to renew the token, or to let it expire,
// which then ends at ends. All that may be the active controller were looked at.
func (t *Token) JudgeChange(user string, before, after []TokenSight, ends int64) string {
	if user != t.Owner && !slices.Contains(t.Renewers, user) {
		return user + " changed the expiry time of a token without being its owner or a renewer"
	}
	if ends > t.Most {
		return "a token received an expiry time beyond its maximum lifetime"
	}
	expired := 0
	for i := range before {
		if before[i].removed {
			return "a revoked token received a new expiry time"
		}
		if isSteady(&before[i], &after[i]) && before[i].hasExpired() {
			expired++
		}
	}
	if expired == len(before) {
		return "an expired token received a new expiry time"
	}
	return ""
}

// TokensIn are all tokens that an image has now.
func TokensIn(img *metadata.Image) (all []*metadata.DelegationTokenRecord) {
	if img != nil {
		img.DelegationTokens(func(r *metadata.DelegationTokenRecord) bool {
			all = append(all, r)
			return true
		})
	}
	return all
}

// JudgeList says what is wrong with a list of tokens, as owners by id, that a user was given;
// empty: nothing. The broker had the tokens of before when it was asked. maySee reports whether an
// ACL lets the user see the tokens of an owner.
func JudgeList(
	user string, listed map[string]string, before []*metadata.DelegationTokenRecord,
	after *metadata.Image, maySee func(owner string) bool,
) string {
	for _, r := range before {
		isOf := r.Owner == user || r.Requester == user || slices.Contains(r.Renewers, user)
		owner, isListed := listed[r.ID]
		switch {
		case isListed && owner != r.Owner:
			return user + " received a description of a token of " + r.Owner + " with the owner " +
				owner
		case isListed && !isOf && !maySee(r.Owner):
			return user + " was shown a token of " + r.Owner + " without the permission to " +
				"describe it"
		case !isListed && isOf && after.DelegationToken(r.ID) != nil:
			return user + " was not shown a token that it owns, requested or may renew"
		}
	}
	return ""
}

// recoveryLeap is less than what `lockstepd recover` adds to the metadata offsets.
const recoveryLeap = 100_000_000
