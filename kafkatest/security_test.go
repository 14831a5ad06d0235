package kafkatest_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lockstep/lockstep/kafkatest"
	"github.com/lockstep/lockstep/sim"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func TestTLSNeedsTheClustersCA(t *testing.T) {
	t.Parallel()
	c := kafkatest.Start(t, kafkatest.TLS(), kafkatest.Topic("orders", 1))
	produce(t, connect(t, c, kgo.Dialer(nil), kgo.DialTLSConfig(c.TLSConfig())), "orders", "a")
	pem, err := os.ReadFile(c.CAFile())
	if err != nil {
		t.Fatal(err)
	}
	fromFile := x509.NewCertPool()
	fromFile.AppendCertsFromPEM(pem)
	for roots, isTrusted := range map[*x509.CertPool]bool{fromFile: true, x509.NewCertPool(): false} {
		conn, err := tls.Dial("tcp", c.Brokers()[0], &tls.Config{RootCAs: roots})
		if err == nil {
			conn.Close()
		}
		if (err == nil) != isTrusted {
			t.Errorf("trusted: %t, error: %v", isTrusted, err)
		}
	}
	if connect(t, c).Ping(t.Context()) == nil {
		t.Error("a client without TLS is served")
	}
}

func TestACLsDecideWhatAUserMayDo(t *testing.T) {
	t.Parallel()
	c := kafkatest.Start(t, kafkatest.User("billing", "secret"),
		kafkatest.Topic("orders", 1), kafkatest.Topic("order-audit", 1), kafkatest.Topic("other", 1),
		kafkatest.ACL("allow billing write topic:order*"), kafkatest.ACL("deny * write topic:order-audit"))
	as := func(user, password string) *kgo.Client {
		return connect(t, c, kgo.SASL(plain.Auth{User: user, Pass: password}.AsMechanism()))
	}
	billing := as("billing", "secret")
	c.Restart("leader:orders/0")
	produce(t, billing, "orders", "a")
	for _, topic := range []string{"order-audit", "other"} {
		err := billing.ProduceSync(t.Context(), &kgo.Record{Topic: topic}).FirstErr()
		if !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Errorf("%s: %v", topic, err)
		}
		produce(t, as("admin", c.Password("admin")), topic, "a")
	}
	if err := as("billing", "wrong").Ping(t.Context()); !errors.Is(err, kerr.SaslAuthenticationFailed) {
		t.Errorf("a wrong password: %v", err)
	}
	s, err := sim.ParseSchedule(c.Recording())
	if err != nil {
		t.Fatal(err)
	}
	if r := sim.Run(s, sim.RunOptions{}); r.Surprise() != "" || r.Stats.Acked != 3 {
		t.Errorf("the replay acknowledges %d records; %s", r.Stats.Acked, r.Surprise())
	}
}

func TestFuzzInjectsFaultsIntoASecuredCluster(t *testing.T) {
	t.Setenv("LOCKSTEP_SEEDS", "")
	var faults atomic.Int64
	kafkatest.Fuzz(t, func(t kafkatest.T, c *kafkatest.Cluster) {
		user := scram.Auth{User: "billing", Pass: c.Password("billing")}
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers()...), kgo.Dialer(c.DialTLS),
			kgo.SASL(user.AsSha256Mechanism()))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		produce := func() error { return client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr() }
		for range 5 {
			if produce() == nil { // franz-go does not retry if a connection closes during ApiVersions
				continue
			}
			if err := produce(); err != nil {
				t.Fatal(err)
			}
		}
		if s, err := sim.ParseSchedule(c.Recording()); err == nil {
			faults.Add(int64(len(s.Faults)))
		}
	}, kafkatest.InMemory(), kafkatest.Seeds(5), kafkatest.RegressionDir(t.TempDir()),
		kafkatest.SweepFor(time.Second),
		kafkatest.Topic("orders", 1), kafkatest.TLS(), kafkatest.SASL("SCRAM-SHA-256"),
		kafkatest.User("billing", ""), kafkatest.ACL("allow billing write topic:orders"))
	if faults.Load() == 0 {
		t.Error("no run had a fault")
	}
}
