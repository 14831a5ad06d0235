package clustersecurity

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func start(t *testing.T, o Options, properties ...string) *serve.Server {
	t.Helper()
	s, err := New(o)
	check(t, err)
	doors, err := serve.Doors(1, 0)
	check(t, err)
	plan := serve.Plain(1, 1)
	plan.Set(properties...)
	server, err := s.Start(serve.Options{Schedule: plan, Doors: doors, Speed: serve.Wall})
	check(t, err)
	t.Cleanup(func() { _, _ = server.Stop() })
	return server
}

// client sends one frame at a time.
type client struct {
	t *testing.T
	net.Conn
}

func connect(t *testing.T, s *serve.Server) client {
	t.Helper()
	conn, err := net.Dial("tcp", s.Brokers()[0])
	check(t, err)
	t.Cleanup(func() { conn.Close() })
	check(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return client{t, conn}
}

func (c client) exchange(frame []byte) ([]byte, error) {
	var size uint32
	_, _ = c.Write(sized(frame)) // the read fails, too
	if err := binary.Read(c, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	response := make([]byte, size)
	_, err := io.ReadFull(c, response)
	return response, err
}

func (c client) request(req kmsg.Request) (kmsg.Response, error) {
	frame, err := c.exchange(wire.AppendRequest(nil, req, 7, "test"))
	resp := req.ResponseKind()
	if err == nil && !readResponse(frame, resp) {
		c.t.Fatalf("a malformed response: %q", frame)
	}
	return resp, err
}

// authenticate uses messages without headers after a handshake of version 0.
func (c client) authenticate(version int16, mechanism, user, password string) error {
	resp, err := c.request(&kmsg.SASLHandshakeRequest{Version: version, Mechanism: mechanism})
	if err != nil {
		return err
	}
	err = kerr.ErrorForCode(resp.(*kmsg.SASLHandshakeResponse).ErrorCode)
	login := auth.NewLogin(mechanism, user, password, rand.New(rand.NewPCG(1, 1)))
	var challenge, message []byte
	for done := false; err == nil && !done; {
		if message, done, err = login.Next(challenge); message == nil {
			break
		}
		if version == 0 {
			challenge, err = c.exchange(message)
		} else if resp, err = c.request(&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: message}); err == nil {
			r := resp.(*kmsg.SASLAuthenticateResponse)
			challenge, err = r.SASLAuthBytes, kerr.ErrorForCode(r.ErrorCode)
		}
	}
	return err
}

func (c client) isServed() bool {
	_, err := c.request(&kmsg.MetadataRequest{Version: 4})
	return err == nil
}

func TestOnlyTheRightPasswordAuthenticatesAndNoneIsRecorded(t *testing.T) {
	const right, wrong = `right "pass" word`, "wrong-password"
	mechanisms := []string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512}
	s := start(t, Options{Mechanisms: mechanisms, Users: []User{{"bé=@x", right}}})
	for _, m := range mechanisms {
		for version := range int16(2) {
			for _, u := range []User{
				{"bé=@x", right}, {"bé=@x", wrong}, {"bé=@x", schedule.LivePassword}, {"other", right},
			} {
				c := connect(t, s)
				err := c.authenticate(version, m, u.Name, u.Password)
				want := u == User{"bé=@x", right}
				if (err == nil) != want || c.isServed() != want ||
					!want && version == 1 && !errors.Is(err, kerr.SaslAuthenticationFailed) {
					t.Errorf("%s, version %d, %v: %v", m, version, u, err)
				}
			}
		}
	}
	if connect(t, s).isServed() {
		t.Error("a client that has not authenticated is served")
	}
	recording, err := s.Stop()
	check(t, err)
	all := []byte(recording.String())
	for _, in := range recording.Inputs {
		all = append(all, in.Frame...)
	}
	for _, secret := range []string{right, wrong, ",p=", ",r="} {
		if bytes.Contains(all, []byte(secret)) {
			t.Errorf("the recording has %q", secret)
		}
	}
	parsed, err := schedule.ParseSchedule(recording.String())
	check(t, err)
	if r := run.Run(parsed, run.RunOptions{}); r.Surprise() != "" || r.Verdict() != run.Passed {
		t.Errorf("the replay: %s; %s", r.Surprise(), r.Reason())
	}
}

func TestDisabledMechanismIsRejectedWithTheEnabledOnes(t *testing.T) {
	s := start(t, Options{Mechanisms: []string{"scram-sha-512"}})
	resp, err := connect(t, s).request(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: auth.Plain})
	check(t, err)
	r := resp.(*kmsg.SASLHandshakeResponse)
	if r.ErrorCode != kerr.UnsupportedSaslMechanism.Code ||
		strings.Join(r.SupportedMechanisms, ",") != auth.ScramSHA512 {
		t.Errorf("%+v", r)
	}
}

func TestSessionExpiresUnlessTheClientReauthenticates(t *testing.T) {
	s := start(t, Options{Mechanisms: []string{auth.ScramSHA256}, Users: []User{{"a", "secret"}}},
		"connections.max.reauth.ms=300000")
	renewing, idle := connect(t, s), connect(t, s)
	check(t, idle.authenticate(1, auth.ScramSHA256, "a", "secret"))
	for range 2 {
		check(t, renewing.authenticate(1, auth.ScramSHA256, "a", "secret"))
		check(t, s.Advance(t.Context(), 160*time.Second))
	}
	if !renewing.isServed() || idle.isServed() {
		t.Error("only the client that has re-authenticated must be served")
	}
}

func TestInvalidOptionsNameTheCause(t *testing.T) {
	acl := func(rule string) Options { return Options{ACLs: []string{rule}} }
	for want, o := range map[string]Options{
		`"GSSAPI" is not supported`: {Mechanisms: []string{"GSSAPI"}},
		"must not be empty":         {Users: []User{{"a;User:b", "secret"}}},
		"specified twice":           {Users: []User{{"a", "secret"}, {"a", "secret"}}},
		"the brokers use":           {Users: []User{{"ANONYMOUS", "secret"}}},
		"four words":                acl("admin read topic:a"),
		"allow or deny":             acl("any admin read topic:a"),
		`no user "bob"`:             acl("allow bob read topic:a"),
		`no operation "eat"`:        acl("allow * read,eat topic:a"),
		`resource "topic" must`:     acl("allow * read topic"),
		`resource "cluster:x" must`: acl("allow * alter cluster:x"),
	} {
		_, err := New(o)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("want %s: %v", want, err)
		}
	}
}

func TestEveryFormOfRuleBecomesAnACL(t *testing.T) {
	s := start(t, Options{ACLs: []string{
		"allow * read, describe-configs topic:*", "DENY User:admin Write transactional-id:tx-*",
		"allow * idempotent-write,cluster-action cluster", "allow * all group:g", "allow * all group:g",
	}})
	check(t, s.Do(func(l *run.Live) error {
		if n := l.Cluster().NewestImage().ACLs().Len(); n != 6 {
			t.Errorf("%d ACLs", n)
		}
		return nil
	}))
}
