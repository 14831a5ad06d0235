package api

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// guard is what a listener demands of clients before it serves them. All its connections share it.
type guard struct {
	protocol config.SecurityProtocol
	sasl     *config.SASL // nil: clients need not log in
	names    auth.NameRules
	peer     *peerUser
}

// peerUser is the user by which this node logs in to controllers by SCRAM, on their listener. All
// other users are in the metadata log. Controllers have to let each other in before they can agree
// on that log, so they know this user from their configuration.
type peerUser struct {
	name, mechanism string
	credential      *auth.Credential
}

func newGuard(c *config.Config, listener string, random *rand.Rand) guard {
	g := guard{protocol: c.Protocol(listener), sasl: c.SASL(listener), names: c.NameRules(listener)}
	if own := c.ControllerLogin(); own != nil && auth.IsScram(own.Mechanism) && c.IsControllerListener(listener) {
		g.peer = newPeerUser(own, random)
	}
	return g
}

// newPeerUser takes a few milliseconds, once.
func newPeerUser(own *config.Login, random *rand.Rand) *peerUser {
	salt := auth.NewSalt(random)
	salted, err := auth.SaltPassword(own.Mechanism, own.Password, salt, auth.MinIterations)
	invariant.Check(err == nil, "salting with %s: %v", own.Mechanism, err)
	return &peerUser{own.User, own.Mechanism, auth.NewCredential(own.Mechanism, salted, salt, auth.MinIterations)}
}

// login is how far a client is on a listener that asks for SASL.
type login struct {
	mechanism string                          // of the latest SaslHandshake
	exchange  auth.Exchange                   // nil: none is under way, or one by a token
	byToken   bool                            // the client is to show one
	token     *metadata.DelegationTokenRecord // by which the client logs in; nil: as itself
	verifying bool                            // the client has, and its signature is being verified
	isDone    bool
	failed    bool // the client will be told, and then there is no more
	renewing  bool
	began     scheduler.Instant // the latest renewal
	ends      scheduler.Instant // the session; 0: never
}

// minRenewal is how often a client may log in again on a connection.
const minRenewal = time.Second

// isLetIn reports whether the broker serves a request. Before the login it serves ApiVersions and
// the login's own requests, after it all, until the session ends. Any other request costs the
// client its connection.
func (c *conn) isLetIn(k *call) bool {
	if c.arrivedOn.guard.sasl == nil {
		return true
	}
	x := &c.login
	isLogin := k.req.Key == int16(kmsg.SASLHandshake) || k.req.Key == int16(kmsg.SASLAuthenticate)
	switch {
	case x.failed:
	case isLogin || k.req.Key == int16(kmsg.ApiVersions) && !x.isDone:
		return true
	case !x.isDone:
		c.complain(fmt.Sprintf("received a %s request before SASL authentication", wire.KeyName(k.req.Key)))
		c.arrivedOn.failedAuth++
	case x.ends != 0 && k.came >= x.ends:
		c.complain("the SASL session expired, and the client did not re-authenticate")
	default:
		return true
	}
	k.disconnect()
	return false
}

// identify sets the client's principal from its TLS certificate, when the first request comes.
func (c *conn) identify() error {
	g := &c.arrivedOn.guard
	shown, ok := c.net.(network.Certified)
	if !ok || g.protocol != config.SSL {
		return nil
	}
	name := shown.PeerName()
	if name == "" {
		return nil
	}
	user, ok := g.names.Name(name)
	if !ok {
		return fmt.Errorf("no rule of ssl.principal.mapping.rules matches %s", name)
	}
	c.client.principal = auth.User(user)
	return nil
}

var (
	errNoTokens  = errors.New("this listener has no OAuth token validator")
	errOtherMech = errors.New("re-authentication must use the same SASL mechanism")
	errOtherUser = errors.New("re-authentication must not change the principal")
)

// mayLogIn reports whether the client may log in now: at first, or again if the session will end.
// In between a SaslHandshake does no harm.
func (c *conn) mayLogIn(version int16) bool {
	x := &c.login
	return c.arrivedOn.guard.sasl != nil && !x.verifying && (!x.isDone || version > 0 && x.ends != 0 && (x.began == 0 || c.server.Env.Loop.Now().Sub(x.began) >= minRenewal))
}

// beginLogin is for a SaslHandshake.
func (c *conn) beginLogin(mechanism string, raw bool) error {
	x, sasl := &c.login, c.arrivedOn.guard.sasl
	now := c.server.Env.Loop.Now()
	if !slices.Contains(sasl.Mechanisms, mechanism) {
		return kerr.UnsupportedSaslMechanism
	}
	if x.isDone && mechanism != x.mechanism {
		return errOtherMech
	}
	x.mechanism, x.renewing = mechanism, x.isDone
	if x.renewing {
		x.began = now
	}
	x.token = nil
	x.exchange, x.byToken = auth.Begin(mechanism, c.server.users(&c.arrivedOn.guard), c.server.secrets), mechanism == auth.OAuthBearer
	if raw {
		c.net.SetProtocol(network.Protocol{Decode: wire.DecodeToken, MaxFrame: sasl.MaxReceive})
	}
	return nil
}

// users returns the users that can log in on a listener: by PLAIN those of its configuration, by
// SCRAM those of the cluster.
func (s *Server) users(g *guard) auth.Users {
	return auth.Users{
		Password: func(user string) (string, bool) {
			password, ok := g.sasl.Users[user]
			return password, ok
		},
		Credential: func(user, mechanism string) *auth.Credential {
			if p := g.peer; p != nil && p.name == user && p.mechanism == mechanism {
				return p.credential
			}
			c := s.Image().ScramCredential(user, scramNumber(mechanism))
			if c == nil {
				return nil
			}
			return &auth.Credential{Salt: c.Salt, StoredKey: c.StoredKey, ServerKey: c.ServerKey, Iterations: int(c.Iterations)}
		},
	}
}

// isUnderWay reports whether the client's next message is waited for.
func (x *login) isUnderWay() bool { return x.exchange != nil || x.byToken }

// goOnWithLogin takes the client's next message. done gets the answer to it, perhaps later.
func (c *conn) goOnWithLogin(message []byte, done func(answer []byte, err error)) {
	x := &c.login
	if x.byToken {
		x.byToken = false
		c.verifyToken(message, done)
		return
	}
	if id, ok := auth.TokenOf(message); ok && auth.IsScram(x.mechanism) {
		c.beginByToken(id, message, done)
		return
	}
	answer, user, err := x.exchange.Next(message)
	if err != nil || user == "" {
		done(answer, err)
		return
	}
	x.exchange = nil
	if x.token == nil {
		done(answer, c.logIn(auth.User(user), 0))
		return
	}
	owner, err := auth.ParsePrincipal(x.token.Owner)
	if left := x.token.Expires - c.server.Env.Loop.UnixMilli(); err == nil && left > 0 {
		err = c.logIn(owner, time.Duration(left)*time.Millisecond)
		c.client.byToken = true
	} else {
		err = auth.ErrRefused
	}
	done(answer, err)
}

// beginByToken takes the first message of a login by a delegation token. The broker computes the
// token's password first.
func (c *conn) beginByToken(id string, message []byte, done func(answer []byte, err error)) {
	x, secret := &c.login, c.server.Config.TokenSecret()
	x.exchange, x.token = nil, c.server.Image().DelegationToken(id)
	if secret == "" || x.token == nil || x.token.Expires <= c.server.Env.Loop.UnixMilli() {
		done(nil, auth.ErrRefused)
		return
	}
	exchange, prepare := auth.BeginByToken(x.mechanism, id, auth.TokenHMAC(secret, id), c.server.secrets)
	message = bytes.Clone(message)
	x.verifying = true
	c.server.Env.Loop.Offload(prepare, func() {
		x.verifying, x.exchange = false, exchange
		answer, _, err := exchange.Next(message)
		done(answer, err)
	})
}

// verifyToken has the signature of a token verified, and judges what it says.
func (c *conn) verifyToken(message []byte, done func(answer []byte, err error)) {
	tokens := c.arrivedOn.guard.sasl.Tokens
	token, acting, err := auth.BearerToken(message)
	if err == nil && c.server.Env.Tokens == nil {
		err = errNoTokens
	}
	if err != nil {
		done(nil, err)
		return
	}
	c.login.verifying = true
	c.server.Env.Tokens.Verify(tokens.URL, tokens.Refresh, token, func(claims []byte, err error) {
		if c.login.verifying = false; c.closed {
			err = network.ErrClosed
		}
		now := c.server.Env.Loop.UnixMilli()
		var t auth.Token
		if err == nil {
			t, err = tokens.Rules.Judge(claims, now)
		}
		if err == nil && acting != "" && acting != t.User {
			err = auth.ErrRefused // no user may act for another
		}
		if err == nil {
			err = c.logIn(auth.User(t.User), max(time.Duration(t.Ends-now)*time.Millisecond, time.Millisecond))
		}
		done(nil, err)
	})
}

// logIn makes a user who has proved its identity the connection's principal. lifetime is how long
// the proof holds; 0: for ever.
func (c *conn) logIn(who auth.Principal, lifetime time.Duration) error {
	x := &c.login
	if x.renewing && who != c.client.principal {
		return errOtherUser
	}
	c.client.principal, c.client.byToken = who, false
	c.openSession(lifetime)
	return nil
}

// openSession lets the client in, for as long as the listener says and the proof holds.
func (c *conn) openSession(lifetime time.Duration) {
	x, sasl := &c.login, c.arrivedOn.guard.sasl
	x.isDone, x.renewing, x.ends = true, false, 0
	if most := sasl.MaxReauth[x.mechanism]; most > 0 && (lifetime == 0 || most < lifetime) {
		lifetime = most
	}
	if lifetime > 0 {
		x.ends = c.server.Env.Loop.Now().Add(lifetime)
	}
	c.net.SetProtocol(c.server.protocol(c.arrivedOn))
}

// refuseLogin tells a client that its login failed, and closes the connection. That takes a while
// on purpose, to slow down a client that guesses passwords.
func (k *call) refuseLogin(why error, resp kmsg.Response) {
	c := k.conn
	c.login.failed, c.login.exchange, c.login.byToken = true, nil, false
	c.arrivedOn.failedAuth++
	// SCRAM credentials and delegation tokens are in the metadata, and a failure is final for clients.
	isUnsure := auth.IsScram(c.login.mechanism) && !k.server.isInformed()
	if isUnsure {
		why = fmt.Errorf("%w; this node is starting and may not know the user yet", why)
	}
	isUnsure = isUnsure || errors.Is(why, auth.ErrKeysUnavailable)
	c.complain("authentication failed: " + why.Error())
	k.server.Env.Loop.AfterFunc(k.server.Config.FailedLoginDelay, func() {
		if k.req.Token || isUnsure {
			k.disconnect() // there is no form for an error, or none that clients retry
			return
		}
		k.one[0].Bytes = wire.AppendResponse(nil, k.req, resp)
		k.replyChunks(k.one[:], c.close)
	})
}

// lifetime is how long the session lasts from now on; 0: it does not end.
func (c *conn) lifetime() time.Duration {
	if c.login.ends == 0 {
		return 0
	}
	return c.login.ends.Sub(c.server.Env.Loop.Now())
}

// scramNumber is a SCRAM mechanism's number in the protocol; 0: it is none.
func scramNumber(mechanism string) int8 {
	switch mechanism {
	case auth.ScramSHA256:
		return metadata.ScramSHA256
	case auth.ScramSHA512:
		return metadata.ScramSHA512
	}
	return 0
}
