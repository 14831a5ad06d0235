package client

import (
	"encoding/base64"
	"slices"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// bearer is a client that logs in by a token. It asks for what the owner may do and may not do, and stays too long.
type bearer struct {
	*saslSession
	visitor
	tokens    *tokens
	node      *cluster.Node
	mechanism int
	ends      scheduler.Instant // by when the session must be over; 0: not known
	renewed   bool              // it has logged in again
	left      int               // requests
}

func (t *tokens) visitByToken(broker int32) {
	b := &bearer{saslSession: newSASLSession(t.Client, broker, t.later), tokens: t, node: t.all.cluster.ByID(broker)}
	b.mechanism, b.left = t.rand.IntN(2), 1+t.rand.IntN(8)
	token := t.drawToken()
	b.visitor = t.visitor("a client with a token of "+token.Owner, token.Owner)
	b.logInBy(token)
}

// logInBy logs in by a token, or by one that is nearly the same.
func (b *bearer) logInBy(token *check.Token) {
	hmac, broker := slices.Clone(token.HMAC), b.link.Broker
	isForged := b.rand.IntN(8) == 0
	if isForged {
		hmac[b.rand.IntN(len(hmac))]++
	}
	var before check.TokenSight
	b.logIn(b.scram(token.ID, hmac), func() { before = token.Seen(b.node.Moment()) }, func(lifetime time.Duration, code int16) {
		after, letIn := token.Seen(b.node.Moment()), code == 0
		switch {
		case letIn && isForged:
			b.tokens.judge("a client authenticated with a delegation token with a wrong HMAC", broker)
		case letIn && token.Owner != b.principal:
			b.tokens.judge("a client of "+b.principal+" became "+token.Owner+" on the same connection", broker)
		case letIn:
			b.tokens.judge(token.JudgeLogin(before, after, true), broker)
			b.tokens.judge(check.JudgeLifetime(before, after, lifetime), broker)
			b.ends = check.SessionEnd(before, after)
			b.tokens.note("token-let-in", token)
			b.nextLater()
			return
		case code == kerr.SaslAuthenticationFailed.Code && !isForged && token.Owner == b.principal && b.node.Ready:
			b.tokens.judge(token.JudgeLogin(before, after, false), broker)
			b.tokens.note("token-refused", token)
		}
		b.leave()
	})
}

func (b *bearer) scram(id string, hmac []byte) sasl.Mechanism {
	nonce := make([]byte, 20)
	for i := range nonce {
		nonce[i] = byte(b.rand.Uint32())
	}
	a := scram.Auth{User: id, Pass: base64.StdEncoding.EncodeToString(hmac), Nonce: nonce, IsToken: true}
	if b.mechanism == 0 {
		return a.AsSha256Mechanism()
	}
	return a.AsSha512Mechanism()
}

func (b *bearer) leave() {
	b.hangUp()
	b.tokens.later()
}

// nextLater waits a moment, or until the session must be over.
func (b *bearer) nextLater() {
	wait := b.tokens.drawPause()
	if b.rand.IntN(4) == 0 {
		wait += max(b.ends.Sub(b.Loop.Now()), 0)
	}
	b.Loop.After(wait, b.next)
}

// next asks for one of several things, or ends the visit.
func (b *bearer) next() {
	if b.left == 0 || b.tokens.over {
		b.leave()
		return
	}
	b.left--
	switch b.rand.IntN(6) {
	case 0:
		b.askForTokens()
	case 1:
		if !b.renewed {
			b.renewed = true
			b.logInBy(b.tokens.drawToken())
			return
		}
		fallthrough
	default:
		req, judge := b.question(b.link.Broker)
		b.askInTime(req, judge)
	}
}

// askForTokens asks for what a client that was let in by a token may not have: other tokens.
func (b *bearer) askForTokens() {
	create, list := kmsg.NewPtrCreateDelegationTokenRequest(), kmsg.NewPtrDescribeDelegationTokenRequest()
	create.Version, list.Version = 3, 3
	var req kmsg.Request = create
	if b.rand.IntN(2) == 0 {
		req = list
	}
	b.askInTime(req, func(resp kmsg.Response) {
		code := int16(0)
		switch r := resp.(type) {
		case *kmsg.CreateDelegationTokenResponse:
			code = r.ErrorCode
		case *kmsg.DescribeDelegationTokenResponse:
			code = r.ErrorCode
		}
		if code == 0 {
			b.tokens.judge("a client that authenticated with a delegation token was allowed a "+
				"token request", b.link.Broker)
		}
	})
}

// askInTime sends a request, which must not be answered if the session was over before.
func (b *bearer) askInTime(req kmsg.Request, judge func(kmsg.Response)) {
	isLate := b.ends != 0 && b.Loop.Now() > b.ends
	if isLate {
		b.all.Note(TokenNode, "token-overstayed", b.who)
	}
	b.ask(req, func(resp kmsg.Response) {
		if isLate {
			b.tokens.judge("a session outlasted the delegation token that authenticated it", b.link.Broker)
		}
		judge(resp)
		b.nextLater()
	})
}
