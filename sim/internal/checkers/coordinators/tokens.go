package coordinators

import (
	"time"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A delegation token lasts as long as its settings say (I19).

const lookEvery = 200 * time.Millisecond

// token is a delegation token that an active controller had in a term.
type token struct {
	id        string
	expires   int64
	term      int32
	clockSets uint64
}

// noteTokenRequest forgets the tokens when a request may shorten the life of one.
func (n *server) noteTokenRequest(req kmsg.Request) {
	switch req.(type) {
	case *kmsg.ExpireDelegationTokenRequest, *kmsg.RenewDelegationTokenRequest:
		n.tokens = nil
	}
}

// checkTokens requires that a token has expired if the controller removed it without a request.
func (c *Causes) checkTokens(n *server) {
	if c.Now.Sub(n.looked) < lookEvery {
		return
	}
	n.looked = c.Now
	earlier, img := n.tokens, c.Inspector.ControllerImage(n.id)
	if n.tokens = nil; img == nil {
		return
	}
	term, sets, now := c.Node(n.id).Term, c.nodes.ClockSets(n.id), c.Inspector.UnixMilli(n.id)
	for _, t := range earlier {
		isGone := t.term == term && t.clockSets == sets && img.DelegationToken(t.id) == nil
		if check := c.ledger.Compare(judge.I19); isGone && t.expires > now {
			check.Fail("P10", c.Did(n.id, "no longer had it"), "controller %d removed delegation "+
				"token %s %d ms before it expires, though no request asks for that", n.id, t.id,
				t.expires-now)
		}
	}
	img.DelegationTokens(func(t *metadata.DelegationTokenRecord) bool {
		n.tokens = append(n.tokens, token{t.ID, t.Expires, term, sets})
		return true
	})
}

// checkNewToken compares a new token's times with the node's settings.
func (c *Causes) checkNewToken(n *server, resp kmsg.Response) {
	r, ok := resp.(*kmsg.CreateDelegationTokenResponse)
	if !ok || r.ErrorCode != 0 || c.Inspector.ControllerImage(n.id) == nil { // a broker only forwards
		return
	}
	most, lasts := r.MaxTimestamp-r.IssueTimestamp, r.ExpiryTimestamp-r.IssueTimestamp
	check := c.ledger.Compare(judge.I19)
	if most > c.number(n, "delegation.token.max.lifetime.ms") ||
		lasts != min(most, c.number(n, "delegation.token.expiry.time.ms")) {
		check.Fail("P10", c.Did(n.id, "created it"), "delegation token %s lasts %d ms, and at most "+
			"%d ms with renewals, which the settings of node %d do not give",
			r.TokenID, lasts, most, n.id)
	}
}
