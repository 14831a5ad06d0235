package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// securedProperties secure every listener: clients and brokers log in by SCRAM, with users of the cluster; controllers by SCRAM, too, with
// the user of their configuration.
const securedProperties = `
listener.security.protocol.map=PLAINTEXT:SASL_SSL,CONTROLLER:SASL_SSL
sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
sasl.mechanism.controller.protocol=SCRAM-SHA-256
listener.name.plaintext.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="broker" password="br0ker-secret";
listener.name.controller.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="n0de-secret";
listener.name.controller.ssl.client.auth=required
ssl.keystore.type=PEM
ssl.keystore.location=node.pem
ssl.truststore.type=PEM
ssl.truststore.location=ca.pem
`

// securedCluster is three nodes that serve only clients and peers that prove their identity.
func securedCluster(t *testing.T, a *testcerts.Authority, extra string) []*proc {
	t.Helper()
	ports := freePorts(t, 6)
	var nodes []*proc
	for i := range 3 {
		p := newProc(t, fmt.Sprintf("node %d", i+1), "--config", "server.properties")
		text := fmt.Sprintf("node.id=%d\nlisteners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d\ncontroller.quorum.voters=1@127.0.0.1:%d,2@127.0.0.1:%d,3@127.0.0.1:%d\n%s%s",
			i+1, ports[i], ports[3+i], ports[3], ports[4], ports[5], securedProperties, extra)
		write(t, filepath.Join(p.dir, "server.properties"), text)
		write(t, filepath.Join(p.dir, "ca.pem"), string(a.PEM()))
		write(t, filepath.Join(p.dir, "node.pem"), string(a.Issue(p.name).PEM()))
		cmd := daemonCommand(t, "format", "-c", "server.properties",
			"-S", "SCRAM-SHA-512=[name=broker,password=br0ker-secret]", "--add-scram", "SCRAM-SHA-256=[name=alice,password=alice-secret]")
		cmd.Dir = p.dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		nodes = append(nodes, p)
	}
	startAll(nodes)
	return nodes
}

func trusting(a *testcerts.Authority) *tls.Config {
	pool := x509.NewCertPool()
	pool.AddCert(a.Cert)
	return &tls.Config{RootCAs: pool}
}

func as(mechanism sasl.Mechanism) kgo.Opt { return kgo.SASL(mechanism) }

func TestSecuredClusterServesWhoeverProvesWhoTheyAre(t *testing.T) {
	t.Parallel()
	a := testcerts.New("test authority")
	nodes := securedCluster(t, a, quickElections+"connections.max.reauth.ms=3000\n")
	seeds := addrs(nodes)
	alice := as(scram.Auth{User: "alice", Pass: "alice-secret"}.AsSha256Mechanism())
	client := newClient(t, seeds, kgo.DialTLSConfig(trusting(a)), alice)
	createTopic(t, client, 6, 3, "2")
	for i := range 100 {
		if err := client.ProduceSync(deadline(t), &kgo.Record{Topic: topic, Partition: int32(i % 6), Value: make([]byte, 50_000)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	awaitFullISR(t, kadm.NewClient(client), 3)
	nodes[0].kill()
	nodes[0].start()
	nodes[0].awaitReady()
	awaitFullISR(t, kadm.NewClient(client), 3)
	reader := newClient(t, seeds, kgo.DialTLSConfig(trusting(a)), alice, kgo.ConsumeTopics(topic))
	for got := 0; got < 100; {
		fetched := reader.PollFetches(deadline(t))
		if err := fetched.Err(); err != nil {
			t.Fatal(err)
		}
		got += fetched.NumRecords()
	}
	for name, opts := range map[string][]kgo.Opt{
		"a wrong password":      {kgo.DialTLSConfig(trusting(a)), as(scram.Auth{User: "alice", Pass: "guess"}.AsSha256Mechanism())},
		"another mechanism":     {kgo.DialTLSConfig(trusting(a)), as(plain.Auth{User: "alice", Pass: "alice-secret"}.AsMechanism())},
		"no login":              {kgo.DialTLSConfig(trusting(a))},
		"no TLS":                {alice},
		"another's TLS":         {kgo.DialTLSConfig(trusting(testcerts.New("stranger"))), alice},
		"a user of controllers": {kgo.DialTLSConfig(trusting(a)), as(scram.Auth{User: "node", Pass: "n0de-secret"}.AsSha256Mechanism())},
	} {
		stranger := newClient(t, seeds[1:2], append(opts, kgo.RetryTimeout(1), kgo.RequestRetries(0))...)
		if _, err := kadm.NewClient(stranger).ListTopics(deadline(t)); err == nil {
			t.Errorf("%s is enough", name)
		}
	}
	for _, p := range nodes {
		if log := p.wholeLog(); strings.Contains(log, "-secret") {
			t.Errorf("%s logs a password", p.name)
		}
	}
}

func TestPasswordsOfUsersChangeWhileTheClusterRuns(t *testing.T) {
	t.Parallel()
	a := testcerts.New("test authority")
	seeds := addrs(securedCluster(t, a, quickElections))
	login := func(password string) *kadm.Client {
		return kadm.NewClient(newClient(t, seeds[:1], kgo.DialTLSConfig(trusting(a)), as(scram.Auth{User: "alice", Pass: password}.AsSha256Mechanism())))
	}
	admin := login("alice-secret")
	got, err := admin.AlterUserSCRAMs(deadline(t), nil, []kadm.UpsertSCRAM{{User: "alice", Mechanism: kadm.ScramSha256, Iterations: 8192, Password: "new"}})
	if err != nil || got.Error() != nil {
		t.Fatal(err, got.Error())
	}
	eventually(t, "the new password is known", func() bool {
		_, err := login("new").ListTopics(deadline(t))
		return err == nil
	})
	if _, err := login("alice-secret").ListTopics(deadline(t)); !strings.Contains(fmt.Sprint(err), kerr.SaslAuthenticationFailed.Message) {
		t.Errorf("the old password is still one: %v", err)
	}
}

// One line for each kind of mistake, however often a client tries.
func TestClientsOfTheWrongSortAreToldApartInTheLog(t *testing.T) {
	t.Parallel()
	a := testcerts.New("test authority")
	file := filepath.Join(t.TempDir(), "node.pem")
	write(t, file, string(a.Issue("x").PEM()))
	p := newProc(t, "single", "--set", "listeners=SSL://127.0.0.1:0,PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0", "--set", "ssl.keystore.location="+file,
		"--set", "listener.security.protocol.map=SSL:SSL,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "--set", "inter.broker.listener.name=PLAINTEXT")
	p.start()
	p.awaitReady()
	both := strings.Fields(strings.TrimSpace(p.logged()[strings.Index(p.logged(), "ready on "):]))
	encrypted, open := both[2], both[4]
	for range 30 {
		say(t, encrypted, "GET / HTTP/1.1\r\n\r\n")
		say(t, encrypted, "\x00\x00\x00\x20\x00\x12\x00\x04aaaa")
		say(t, open, "GET / HTTP/1.1\r\n\r\n")
		say(t, open, "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03")
	}
	for _, line := range []string{
		"listener SSL: an HTTP request arrived on a port with TLS", "listener SSL: a client without TLS arrived on a port with TLS",
		"listener PLAINTEXT: an HTTP request arrived on a Kafka port without TLS", "listener PLAINTEXT: a TLS handshake arrived on a Kafka port without TLS",
	} {
		p.awaitLog(line)
		if n := strings.Count(p.logged(), line); n != 1 {
			t.Errorf("%d lines say: %s", n, line)
		}
	}
}

// say connects, speaks, and waits for the end.
func say(t *testing.T, addr, text string) {
	t.Helper()
	c, err := net.Dial("tcp", strings.TrimSuffix(addr, ","))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.Write([]byte(text))
	for buf := make([]byte, 100); err == nil; {
		_, err = c.Read(buf)
	}
}

func TestFormatRefusesWhatIsNoUser(t *testing.T) {
	for argument, want := range map[string]string{
		"SCRAM-SHA-256=[name=a,password=${env:s3cret}]": "config.providers",
		"PLAIN=[name=a,password=s3cret]":                "neither SCRAM-SHA-256 nor SCRAM-SHA-512", "SCRAM-SHA-256=name=a,password=s3cret": "not of the form",
		"SCRAM-SHA-256=[password=s3cret]": "the name is missing", "SCRAM-SHA-256=[name=a]": "the password is missing", "SCRAM-SHA-256=[name=a,s3cret]": "no equals sign",
		"SCRAM-SHA-256=[name=a,password=s3cret,iterations=10]": "from 4096 to 16384", "SCRAM-SHA-256=[name=a,saltedpassword=s3cret]": "needs its salt",
		"SCRAM-SHA-256=[name=a,password=s3cret,salt=?]": "not base64", "SCRAM-SHA-256=[name=a,pass=s3cret]": "unknown field",
	} {
		if _, err := parseScram(argument); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v", argument, err)
		}
	}
	// As kafka-storage's own test has it.
	r, err := parseScram(`SCRAM-SHA-256=[name=alice,iterations=8192,salt="MWx2NHBkbnc0ZndxN25vdGN4bTB5eTFrN3E=",saltedpassword="mT0yyUUxnlJaC99HXgRTSYlbuqa4FSGtJCJfTMvjYCE="]`)
	if err != nil || r.User != "alice" || r.Iterations != 8192 || len(r.StoredKey) != 32 {
		t.Errorf("%+v, %v", r, err)
	}
}
