package api_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// signatures takes a token for signed that says so. It takes its time.
type signatures struct{ loop *virtual.Node }

func (s signatures) Verify(url string, _ time.Duration, token string, done func([]byte, error)) {
	s.loop.After(50*time.Millisecond, func() {
		if claims, ok := strings.CutPrefix(token, "signed:"+url+":"); ok {
			done([]byte(claims), nil)
			return
		}
		done(nil, errors.New("not signed"))
	})
}

// ownTokens gives out tokens that signatures takes, to a client whose secret is its name.
type ownTokens struct{ loop *virtual.Node }

func (o ownTokens) Token(r auth.TokenRequest) (string, error) {
	if r.URL != "https://id" || r.Secret != r.Client {
		return "", errors.New("who is this?")
	}
	now := o.loop.PeekUnixMilli() / 1000
	return fmt.Sprintf(`signed:file:///keys:{"sub":%q,"iss":"id","aud":"kafka","iat":%d,"exp":%d}`, r.Client, now, now+20), nil
}

// nodesByToken has brokers and controllers log in to each other by tokens that last 20 seconds.
var nodesByToken = []string{
	"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT", "sasl.enabled.mechanisms=OAUTHBEARER",
	"sasl.mechanism.inter.broker.protocol=OAUTHBEARER", "sasl.mechanism.controller.protocol=OAUTHBEARER",
	"sasl.oauthbearer.jwks.endpoint.url=file:///keys", "sasl.oauthbearer.expected.audience=kafka", "sasl.oauthbearer.expected.issuer=id",
	"sasl.oauthbearer.token.endpoint.url=https://id", "listener.name.controller.sasl.oauthbearer.client.credentials.client.id=node",
	"listener.name.controller.sasl.oauthbearer.client.credentials.client.secret=node",
	"listener.name.plaintext.oauthbearer.sasl.jaas.config=OAuthBearerLoginModule required clientId=node clientSecret=node;",
}

func TestNodesLogInToEachOtherByToken(t *testing.T) {
	c := start(t, 3, nodesByToken...) // no node becomes ready without the others
	x := c.client()
	x.code("handshake", x.handshake(1, auth.OAuthBearer).ErrorCode, nil)
	token, err := ownTokens{c.nodes[0].loop}.Token(auth.TokenRequest{URL: "https://id", Client: "alice", Secret: "alice"})
	if err != nil {
		t.Fatal(err)
	}
	x.code("log in", x.authenticate([]byte("n,,\x01auth=Bearer "+token+"\x01\x01")).ErrorCode, nil)
	x.topicOf("t", 3, 3)
	leader := c.active().id
	c.wait(time.Minute) // the nodes log in again and again
	if c.active().id != leader {
		t.Errorf("node %d was active, now it is %d", leader, c.active().id)
	}
	for _, n := range c.nodes {
		for _, e := range n.events {
			if strings.Contains(e.Note, "authentication failed") || strings.Contains(e.Note, "did not re-authenticate") {
				t.Errorf("node %d: %s", n.id, e.Note)
			}
		}
	}
}

var byToken = []string{
	"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT,INNER:PLAINTEXT",
	"listeners=PLAINTEXT://n{id}:9092,INNER://n{id}:9095,CONTROLLER://n{id}:9093", "inter.broker.listener.name=INNER", "sasl.enabled.mechanisms=OAUTHBEARER",
	"listener.name.plaintext.oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
	"listener.name.plaintext.oauthbearer.sasl.oauthbearer.jwks.endpoint.url=file:///keys",
	"sasl.oauthbearer.expected.audience=kafka", "sasl.oauthbearer.expected.issuer=id", "connections.max.reauth.ms=60000",
}

func TestClientsLogInByToken(t *testing.T) {
	c := start(t, 1, byToken...)
	seconds := func() int64 { return c.nodes[0].loop.UnixMilli() / 1000 }
	claims := func(lasts int64) string {
		return fmt.Sprintf(`{"sub":"alice","iss":"id","aud":"kafka","iat":%d,"exp":%d}`, seconds(), seconds()+lasts)
	}
	for name, test := range map[string]struct {
		message string
		lasts   int64 // the session, in seconds; 0: the login fails
	}{
		"a short token":      {"n,,\x01auth=Bearer signed:file:///keys:" + claims(20) + "\x01\x01", 20},
		"a long token":       {"n,,\x01auth=Bearer signed:file:///keys:" + claims(2000) + "\x01\x01", 60},
		"a token that ended": {"n,,\x01auth=Bearer signed:file:///keys:" + claims(-100) + "\x01\x01", 0},
		"an unsigned token":  {"n,,\x01auth=Bearer signed:elsewhere:" + claims(20) + "\x01\x01", 0},
		"for another":        {"n,a=bob,\x01auth=Bearer signed:file:///keys:" + claims(20) + "\x01\x01", 0},
		"no token":           {"n,,\x01\x01", 0},
	} {
		x := c.client()
		x.code("handshake", x.handshake(1, auth.OAuthBearer).ErrorCode, nil)
		resp := x.authenticate([]byte(test.message))
		if test.lasts == 0 {
			x.code(name, resp.ErrorCode, kerr.SaslAuthenticationFailed)
			x.expectClosed()
			continue
		}
		x.code(name, resp.ErrorCode, nil)
		if lasts := (resp.SessionLifetimeMillis + 999) / 1000; lasts != test.lasts && lasts != test.lasts-1 {
			t.Errorf("%s: the session is to last %d ms", name, resp.SessionLifetimeMillis)
		}
		x.asksForMetadata()
	}
}

// A request that comes while the signature is verified is too early, and a second login is none.
func TestNothingIsServedWhileATokenIsVerified(t *testing.T) {
	c := start(t, 1, byToken...)
	handshake := kmsg.NewPtrSASLHandshakeRequest()
	handshake.Version, handshake.Mechanism = 1, auth.OAuthBearer
	now := c.nodes[0].loop.UnixMilli() / 1000
	good := fmt.Sprintf(`n,,\x01auth=Bearer signed:file:///keys:{"sub":"alice","iss":"id","aud":"kafka","iat":%d,"exp":%d}`+"\x01\x01", now, now+100)
	x := c.client()
	x.handshake(1, auth.OAuthBearer)
	x.send(authenticateRequest(strings.ReplaceAll(good, `\x01`, "\x01")))
	x.send(handshake)
	x.until("two answers", func() bool { return len(x.frames) == 2 })
	x.code("the login", x.next(authenticateRequest(""), 1).(*kmsg.SASLAuthenticateResponse).ErrorCode, nil)
	x.code("another", x.next(handshake, 2).(*kmsg.SASLHandshakeResponse).ErrorCode, kerr.IllegalSaslState)
	x = c.client()
	x.handshake(1, auth.OAuthBearer)
	x.send(authenticateRequest(strings.ReplaceAll(good, `\x01`, "\x01")))
	x.send(kmsg.NewPtrMetadataRequest())
	x.expectClosed()
}
