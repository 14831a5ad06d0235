package client

import (
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// The hosts of those who have delegation tokens, and of the operator who changes their rights, with their nodes in the
// virtual world.
const (
	TokenHost   = "tokens"
	StewardHost = "steward"
	TokenNode   = ThreadNode - schedule.MaxThreads
	StewardNode = TokenNode - 1
)

const (
	tokenVisits  = 3                      // at a time
	tokenPause   = 200 * time.Millisecond // between visits, and at most between the requests of one
	stewardPause = 300 * time.Millisecond // between changes of rights
	tokensKept   = 8                      // that visits choose from
)

// tokens are clients that have delegation tokens: owners make and change them, and bearers log in by them.
//
// Each answer is judged by what the node that decided knew of the token, and by its ACLs, when it was asked and when the answer
// came.
type tokens struct {
	*Client
	steward *host
	topic   string
	given   []*check.Token // the latest last. Some have expired or were taken back
	over    bool
}

func newTokens(a *Clients) *tokens {
	t := &tokens{Client: newClient(a, TokenHost, TokenNode), topic: a.schedule.Options.Topics[0].Name}
	t.asking = true // it never needs metadata to go on
	var rights []auth.ACL
	for _, name := range cluster.Owners {
		user := auth.User(name).String()
		rights = append(rights, mayRead(user, t.topic), mayCreate(user))
	}
	alice, bob := auth.User(cluster.Owners[0]).String(), auth.User(cluster.Owners[1]).String()
	rights = append(rights, actingFor(alice, bob, auth.CreateTokens), actingFor(alice, bob, auth.DescribeTokens))
	t.steward = newHost(a, StewardHost, StewardNode, stewardPause, rights...)
	// Even a short run then has tokens whose requester has more permissions than their owner.
	t.steward.first = []auth.ACL{actingFor(alice, bob, auth.CreateTokens), mayRead(bob, t.topic)}
	return t
}

// actingFor allows a user something with the tokens of an owner (KIP-373).
func actingFor(owner, user string, op auth.Operation) auth.ACL {
	return auth.ACL{Type: auth.UserResource, Operation: op, Name: owner, Principal: user}
}

func (t *tokens) start() {
	t.steward.start()
	for range tokenVisits {
		t.Loop.After(0, t.next)
	}
}

func (t *tokens) stop() { t.over, t.steward.over = true, true }

// next begins a visit to any broker.
func (t *tokens) next() {
	switch {
	case t.over:
	case len(t.given) == 0 || t.rand.IntN(3) == 0:
		t.visitAsOwner(t.AnyBroker())
	default:
		t.visitByToken(t.AnyBroker())
	}
}

// later begins another visit after a pause. It is the end of each.
func (t *tokens) later() { t.Loop.After(t.drawPause(), t.next) }

func (t *tokens) drawPause() time.Duration { return time.Duration(t.rand.Int64N(int64(tokenPause))) }

func (t *tokens) drawToken() *check.Token { return t.given[t.rand.IntN(len(t.given))] }

// keep remembers a token, and forgets the oldest if there are many.
func (t *tokens) keep(token *check.Token) {
	t.given = append(t.given, token)
	if len(t.given) > tokensKept {
		t.given = t.given[1:]
	}
}

func (t *tokens) visitor(who, principal string) visitor {
	return visitor{Client: t.Client, who: who, principal: principal, topic: t.topic}
}

// note says in the trace what has become of a token.
func (t *tokens) note(kind string, token *check.Token) {
	t.all.Note(TokenNode, kind, token.ID+" of "+token.Owner)
}

// judge reports what is wrong with an answer; empty: nothing.
func (t *tokens) judge(wrong string, broker int32) {
	if c := t.all.checks.Compare(judge.I19); wrong != "" {
		c.Fail("P10", t.answeredBy(broker), "%s", wrong)
	}
}

// seenBy is what nodes know of a token now.
func seenBy(nodes []*cluster.Node, token *check.Token) (sights []check.TokenSight) {
	for _, n := range nodes {
		sights = append(sights, token.Seen(n.Moment()))
	}
	return sights
}
