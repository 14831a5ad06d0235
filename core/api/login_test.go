package api_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// saslEverywhere has clients, brokers and controllers log in.
var saslEverywhere = []string{
	"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
	"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "sasl.mechanism.inter.broker.protocol=PLAIN", "sasl.mechanism.controller.protocol=PLAIN",
	`sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="n0de" user_node="n0de" user_alice="w0nder";`,
}

// mechanisms are all by which a client can log in.
var mechanisms = []string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512}

// handshake names a mechanism.
func (x *client) handshake(version int16, mechanism string) *kmsg.SASLHandshakeResponse {
	x.Helper()
	req := kmsg.NewPtrSASLHandshakeRequest()
	req.Version, req.Mechanism = version, mechanism
	return ask[*kmsg.SASLHandshakeResponse](x, req)
}

func (x *client) authenticate(message []byte) *kmsg.SASLAuthenticateResponse {
	x.Helper()
	req := kmsg.NewPtrSASLAuthenticateRequest()
	req.Version, req.SASLAuthBytes = 2, message
	return ask[*kmsg.SASLAuthenticateResponse](x, req)
}

// logIn runs a whole login, and gives the last answer.
func (x *client) logIn(mechanism, user, password string) *kmsg.SASLAuthenticateResponse {
	x.Helper()
	x.code("handshake", x.handshake(1, mechanism).ErrorCode, nil)
	return x.logInAfterHandshake(mechanism, user, password)
}

// addUser gives a user a password for SCRAM. It is logged in itself.
func (x *client) addUser(mechanism int8, name, password string) {
	x.Helper()
	salt := []byte("salt")
	salted, err := auth.SaltPassword(map[int8]string{1: auth.ScramSHA256, 2: auth.ScramSHA512}[mechanism], password, salt, auth.MinIterations)
	if err != nil {
		x.Fatal(err)
	}
	req := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	req.Upsertions = []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{Name: name, Mechanism: mechanism, Iterations: auth.MinIterations, Salt: salt, SaltedPassword: salted}}
	x.code("add "+name, ask[*kmsg.AlterUserSCRAMCredentialsResponse](x, req).Results[0].ErrorCode, nil)
}

// asksForMetadata proves that the client is served.
func (x *client) asksForMetadata() {
	x.Helper()
	req := kmsg.NewPtrMetadataRequest()
	req.Version, req.Topics = 12, []kmsg.MetadataRequestTopic{}
	if resp := ask[*kmsg.MetadataResponse](x, req); len(resp.Brokers) == 0 {
		x.Error("no brokers")
	}
}

func TestClientsBrokersAndControllersLogIn(t *testing.T) {
	c := start(t, 3, saslEverywhere...) // no node becomes ready without the others
	admin := c.client()
	admin.code("log in", admin.logIn(auth.Plain, "alice", "w0nder").ErrorCode, nil)
	admin.topicOf("t", 3, 3)
	admin.addUser(1, "bob", "bu1lder")
	admin.addUser(2, "bob", "bu1lder")
	c.wait(time.Second)
	for id := int32(1); id <= 3; id++ {
		for _, mechanism := range mechanisms {
			user, password := "bob", "bu1lder"
			if mechanism == auth.Plain {
				user, password = "alice", "w0nder"
			}
			for _, port := range []int{clientPort, controllerPort} {
				x := c.dial(id, port)
				x.code(mechanism, x.logIn(mechanism, user, password).ErrorCode, nil)
				if port == clientPort {
					x.asksForMetadata()
				}
			}
		}
	}
}

// Controllers read their users from the log that they have yet to agree on. Only the user by which
// they log in is in their configuration.
func TestControllersLogInToEachOtherBySCRAM(t *testing.T) {
	c := start(t, 3, append(slices.Clone(saslEverywhere), "sasl.mechanism.controller.protocol=SCRAM-SHA-512",
		"listener.name.controller.scram-sha-512.sasl.jaas.config=ScramLoginModule required username=peer password=pe3r;")...)
	for _, port := range []int{clientPort, controllerPort} {
		for _, password := range []string{"pe3r", "guess"} {
			x := c.dial(2, port)
			if ok := x.logIn(auth.ScramSHA512, "peer", password).ErrorCode == 0; ok != (port == controllerPort && password == "pe3r") {
				t.Errorf("port %d, password %s: %v", port, password, ok)
			}
		}
	}
}

func TestNothingIsServedBeforeTheLogin(t *testing.T) {
	c := start(t, 1, saslEverywhere...)
	for _, a := range wire.APIs {
		switch kmsg.Key(a.Key) {
		case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate:
			continue
		}
		port := clientPort
		if !a.Broker {
			port = controllerPort
		}
		for name, prepare := range map[string]func(*client){
			"at once":           func(*client) {},
			"after a handshake": func(x *client) { x.handshake(1, auth.Plain) },
			"after a failure":   func(x *client) { x.handshake(1, auth.Plain); x.send(authenticateRequest("\x00alice\x00guess")) },
		} {
			x := c.dial(1, port)
			prepare(x)
			req := kmsg.RequestForKey(a.Key)
			req.SetVersion(a.Max)
			x.send(req)
			x.until(a.Name+" "+name+" costs the connection", func() bool { return x.closed != nil })
			if len(x.frames) > 0 && name != "after a failure" || len(x.frames) > 1 {
				t.Errorf("%s %s is answered", a.Name, name)
			}
		}
	}
	x := c.client()
	req := kmsg.NewPtrApiVersionsRequest()
	if resp := ask[*kmsg.ApiVersionsResponse](x, req); !slices.ContainsFunc(resp.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == 36 }) {
		t.Error("ApiVersions does not name SaslAuthenticate")
	}
}

// It would take "wrong password" for the truth, and give up.
func TestClientThatComesBeforeTheUsersAreKnownWaits(t *testing.T) {
	c := start(t, 3, saslEverywhere...)
	admin := c.dial(2, clientPort)
	admin.logIn(auth.Plain, "alice", "w0nder")
	admin.addUser(1, "bob", "bu1lder")
	for range 5 {
		n := c.nodes[0]
		n.loop.Kill()
		n.disk.Kill()
		n.host.Crash(false)
		started := false
		c.boot(n, func(error) { started = true })
		c.until("it listens", func() bool { return len(n.broker.Addrs()) == 2 })
		x := c.client()
		x.code("log in", x.logIn(auth.ScramSHA256, "bob", "bu1lder").ErrorCode, nil)
		c.until("it has started", func() bool { return started })
	}
}

func authenticateRequest(message string) *kmsg.SASLAuthenticateRequest {
	req := kmsg.NewPtrSASLAuthenticateRequest()
	req.Version, req.SASLAuthBytes = 2, []byte(message)
	return req
}

// A client that guesses learns only that it was wrong, and has to wait for that.
func TestWrongPasswordIsAnsweredLateAndWithoutAHint(t *testing.T) {
	c := start(t, 1, saslEverywhere...)
	admin := c.client()
	admin.logIn(auth.Plain, "alice", "w0nder")
	admin.addUser(1, "bob", "bu1lder")
	admin.addUser(2, "bob", "bu1lder")
	for _, mechanism := range mechanisms {
		told := map[string]bool{}
		for _, user := range []string{"alice", "bob", "nobody"} {
			x := c.client()
			x.handshake(1, mechanism)
			began := c.world.Now()
			resp := x.logInAfterHandshake(mechanism, user, "guess")
			if took := c.world.Now().Sub(began); took < 100*time.Millisecond {
				t.Errorf("%s: the answer came after %v", mechanism, took)
			}
			x.code(mechanism, resp.ErrorCode, kerr.SaslAuthenticationFailed)
			told[*resp.ErrorMessage] = true
			x.expectClosed()
		}
		if len(told) != 1 {
			t.Errorf("%s: the answers differ: %v", mechanism, told)
		}
	}
}

func TestUnknownMechanismIsAnsweredWithTheKnownOnes(t *testing.T) {
	c := start(t, 1, saslEverywhere...)
	x := c.client()
	resp := x.handshake(1, "GSSAPI")
	x.code("handshake", resp.ErrorCode, kerr.UnsupportedSaslMechanism)
	if !slices.Equal(resp.SupportedMechanisms, mechanisms) {
		t.Errorf("%q", resp.SupportedMechanisms)
	}
	x.expectClosed()
}

// As clients do that know nothing of SaslAuthenticate (KIP-43).
func TestMessagesOfTheMechanismMayComeWithoutHeaders(t *testing.T) {
	c := start(t, 1, saslEverywhere...)
	for password, isRight := range map[string]bool{"w0nder": true, "guess": false} {
		x := c.client()
		x.code("handshake", x.handshake(0, auth.Plain).ErrorCode, nil)
		x.sendBytes([]byte("\x00alice\x00" + password))
		x.until("an answer", func() bool { return len(x.frames) > 0 || x.closed != nil })
		if got := len(x.frames) > 0 && len(x.frames[0]) == 0; got != isRight {
			t.Fatalf("%s: %q, %v", password, x.frames, x.closed)
		}
		if isRight {
			x.frames = nil
			x.asksForMetadata()
		}
	}
}

func TestRequestsAreSmallBeforeTheLogin(t *testing.T) {
	c := start(t, 1, append(slices.Clone(saslEverywhere), "sasl.server.max.receive.size=1000")...)
	x := c.client()
	x.handshake(1, auth.Plain)
	x.send(authenticateRequest(strings.Repeat("x", 1001)))
	x.expectClosed()
	x = c.client()
	x.logIn(auth.Plain, "alice", "w0nder")
	x.topic("t", 1)
	x.code("produce", x.produce(9, 1, "t", [16]byte{}, plain(strings.Repeat("x", 5000))).ErrorCode, nil)
}

func TestSessionEndsUnlessTheClientLogsInAgain(t *testing.T) {
	c := start(t, 1, append(slices.Clone(saslEverywhere), "listener.name.plaintext.plain.connections.max.reauth.ms=10000")...)
	idle, renewing := c.client(), c.client()
	for _, x := range []*client{idle, renewing} {
		if resp := x.logIn(auth.Plain, "alice", "w0nder"); resp.SessionLifetimeMillis != 10_000 {
			t.Errorf("the session is to last %d ms", resp.SessionLifetimeMillis)
		}
	}
	for range 3 {
		c.wait(8 * time.Second)
		renewing.code("log in again", renewing.logIn(auth.Plain, "alice", "w0nder").ErrorCode, nil)
		renewing.asksForMetadata()
	}
	idle.send(kmsg.NewPtrMetadataRequest())
	idle.expectClosed()
	c.wait(2 * time.Second)
	renewing.code("log in as another", renewing.logIn(auth.Plain, "node", "n0de").ErrorCode, kerr.SaslAuthenticationFailed)
	renewing.expectClosed()
}

// Their connections outlast their sessions.
func TestNodesLogInAgain(t *testing.T) {
	c := start(t, 3, append(slices.Clone(saslEverywhere), "connections.max.reauth.ms=5000")...)
	x := c.client()
	x.logIn(auth.Plain, "alice", "w0nder")
	x.topicOf("t", 3, 3, "min.insync.replicas=3")
	for _, n := range c.nodes {
		n.events = nil
	}
	for range 20 {
		c.wait(time.Second)
		x = c.client()
		x.logIn(auth.Plain, "alice", "w0nder")
		if leader := c.nodes[0].broker.Image().Topic("t").Partitions[0].Leader; leader == 1 {
			x.code("produce", x.produce(9, -1, "t", [16]byte{}, plain("a")).ErrorCode, nil)
		}
	}
	for _, n := range c.nodes {
		for _, e := range n.events {
			t.Errorf("node %d: %s", n.id, e.Note)
		}
	}
}

// A client with the wrong password tries again all the time. It must not fill the log.
func TestWrongClientIsOneLineAMinute(t *testing.T) {
	c := start(t, 1, saslEverywhere...)
	host := c.client()
	c.nodes[0].events = nil
	for range 20 {
		x := host.beside(1, clientPort)
		x.handshake(1, auth.Plain)
		x.logInAfterHandshake(auth.Plain, "alice", "s3cret")
	}
	if events := c.nodes[0].events; len(events) != 1 || !strings.Contains(events[0].Note, "authentication failed") || strings.Contains(events[0].Note, "s3cret") {
		t.Errorf("%+v", events)
	}
}

// logInAfterHandshake is logIn from there on.
func (x *client) logInAfterHandshake(mechanism, user, password string) *kmsg.SASLAuthenticateResponse {
	x.Helper()
	login := auth.NewLogin(mechanism, user, password, rand.New(rand.NewPCG(1, uint64(x.sent))))
	message, _, err := login.Next(nil)
	if err != nil {
		x.Fatal(err)
	}
	resp := x.authenticate(message)
	if resp.ErrorCode != 0 || mechanism == auth.Plain {
		return resp
	}
	if message, _, err = login.Next(resp.SASLAuthBytes); err != nil {
		x.Fatal(err)
	}
	if resp = x.authenticate(message); resp.ErrorCode == 0 {
		if _, _, err := login.Next(resp.SASLAuthBytes); err != nil {
			x.Fatal(err)
		}
	}
	return resp
}
