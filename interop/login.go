package main

import (
	"context"
	"crypto/sha512"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/IBM/sarama"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/segmentio/kafka-go"
	segmentioscram "github.com/segmentio/kafka-go/sasl/scram"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	xdg "github.com/xdg-go/scram"
)

// login is how clients log in to a cluster: by SCRAM-SHA-512 over TLS.
type login struct {
	user, password string
	ca             string // whose certificates to trust, a PEM file
	trusted        *tls.Config
}

// lockedProperties have every listener of a cluster ask for a login.
const lockedProperties = `listener.security.protocol.map=PLAINTEXT:SASL_SSL,CONTROLLER:SASL_SSL
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol=PLAIN
sasl.mechanism.controller.protocol=SCRAM-SHA-512
listener.name.plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="node-secret" user_node="node-secret";
listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_node="node-secret";
listener.name.controller.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="node-secret";
super.users=User:node`

// certifiedProperties give every node a certificate, and let no client do anything without an ACL.
const certifiedProperties = `ssl.keystore.type=PEM
ssl.keystore.location=%s
ssl.truststore.type=PEM
ssl.truststore.location=%s
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer`

// startCertified starts a cluster with access control whose nodes show certificates of an authority.
// The authority's own is in ca.pem, and the nodes' is in node.pem.
func startCertified(ctx context.Context, authority *testcerts.Authority, binary, dir string, nodes int, settings ...string) (*cluster, error) {
	own, ca := filepath.Join(dir, "node.pem"), filepath.Join(dir, "ca.pem")
	err := errors.Join(os.WriteFile(own, authority.Issue("node").PEM(), 0o600), os.WriteFile(ca, authority.PEM(), 0o600))
	if err != nil {
		return nil, err
	}
	certified := strings.Split(fmt.Sprintf(certifiedProperties, own, ca), "\n")
	return startCluster(ctx, binary, dir, nodes, append(certified, settings...)...)
}

// startLocked starts a cluster that nobody uses without a login and ACLs, and gives alice both.
func startLocked(ctx context.Context, binary, dir string, nodes int, settings ...string) (*cluster, error) {
	authority := testcerts.New("interop")
	c, err := startCertified(ctx, authority, binary, dir, nodes, append(strings.Split(lockedProperties, "\n"), settings...)...)
	if err != nil {
		return nil, err
	}
	c.login = &login{user: "alice", password: "alice-secret", ca: filepath.Join(dir, "ca.pem"), trusted: &tls.Config{RootCAs: x509.NewCertPool()}}
	c.login.trusted.RootCAs.AddCert(authority.Cert)
	if err := c.letIn(ctx); err != nil {
		c.stop()
		return nil, err
	}
	return c, nil
}

// letIn makes the user of the cluster's login, who may do everything by ACLs: a super user would not need them.
func (c *cluster) letIn(ctx context.Context) error {
	l := c.login
	node := plain.Auth{User: "node", Pass: "node-secret"}.AsMechanism()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.brokers()...), kgo.DialTLSConfig(l.trusted), kgo.SASL(node))
	if err != nil {
		return err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	user := kadm.UpsertSCRAM{User: l.user, Password: l.password, Mechanism: kadm.ScramSha512, Iterations: 4096}
	altered, err := admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{user})
	if err == nil {
		err = altered.Error()
	}
	if err != nil {
		return fmt.Errorf("adding %s: %w", l.user, err)
	}
	if err := allowAll(ctx, admin, l.user); err != nil {
		return err
	}
	return c.awaitLogin(ctx)
}

// allowAll adds ACLs by which a user may do everything.
func allowAll(ctx context.Context, admin *kadm.Client, user string) error {
	all := kadm.NewACLs().Allow("User:" + user).AllowHosts().Operations(kadm.OpAll).ResourcePatternType(kadm.ACLPatternLiteral).
		Topics("*").Groups("*").TransactionalIDs("*").Clusters()
	created, err := admin.CreateACLs(ctx, all)
	for _, acl := range created {
		err = errors.Join(err, acl.Err)
	}
	if err != nil {
		return fmt.Errorf("adding ACLs: %w", err)
	}
	return nil
}

// awaitLogin returns when every broker knows the user and the ACLs.
func (c *cluster) awaitLogin(ctx context.Context) error {
	client, err := (&env{cluster: c}).franz()
	if err != nil {
		return err
	}
	defer client.Close()
	for _, b := range client.SeedBrokers() {
		err := await(ctx, func() (bool, error) {
			resp, err := b.Request(ctx, quorumRequest())
			return err == nil && resp.(*kmsg.DescribeQuorumResponse).ErrorCode == 0, nil
		})
		if err != nil {
			return fmt.Errorf("a broker does not come to know the user: %w", err)
		}
	}
	return nil
}

func (l *login) franz() []kgo.Opt {
	if l == nil {
		return nil
	}
	return []kgo.Opt{kgo.DialTLSConfig(l.trusted), kgo.SASL(scram.Auth{User: l.user, Pass: l.password}.AsSha512Mechanism())}
}

func (l *login) sarama(c *sarama.Config) {
	if l == nil {
		return
	}
	c.Net.TLS.Enable, c.Net.TLS.Config = true, l.trusted
	c.Net.SASL.Enable, c.Net.SASL.User, c.Net.SASL.Password = true, l.user, l.password
	c.Net.SASL.Mechanism = sarama.SASLTypeSCRAMSHA512
	c.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &saramaLogin{} }
}

// saramaLogin is the login that sarama leaves to its users.
type saramaLogin struct{ *xdg.ClientConversation }

func (l *saramaLogin) Begin(user, password, authorization string) error {
	client, err := xdg.HashGeneratorFcn(sha512.New).NewClient(user, password, authorization)
	if err == nil {
		l.ClientConversation = client.NewConversation()
	}
	return err
}

func (l *login) segmentio(t *kafka.Transport) *kafka.Transport {
	if l != nil {
		t.TLS = l.trusted
		t.SASL, _ = segmentioscram.Mechanism(segmentioscram.SHA512, l.user, l.password) // fails for a name that is no text
	}
	return t
}

// kcat gives the options of librdkafka.
func (l *login) kcat() []string {
	if l == nil {
		return nil
	}
	return []string{
		"-X", "security.protocol=SASL_SSL", "-X", "sasl.mechanism=SCRAM-SHA-512", "-X", "sasl.username=" + l.user,
		"-X", "sasl.password=" + l.password, "-X", "ssl.ca.location=" + l.ca,
	}
}

// properties are those of Kafka's own clients, each behind a prefix.
func (l *login) properties(prefixes ...string) string {
	if l == nil {
		return ""
	}
	var b strings.Builder
	for _, prefix := range prefixes {
		for _, p := range []string{
			"security.protocol=SASL_SSL", "sasl.mechanism=SCRAM-SHA-512", "sasl.jaas.config=" + fmt.Sprintf(scramLogin, l.user, l.password),
			"ssl.truststore.type=PEM", "ssl.truststore.location=" + l.ca,
		} {
			b.WriteString(prefix + p + "\n")
		}
	}
	return b.String()
}

// variables tell scripts in other languages.
func (l *login) variables() []string {
	if l == nil {
		return nil
	}
	return []string{"LOGIN_USER=" + l.user, "LOGIN_PASSWORD=" + l.password, "LOGIN_CA=" + l.ca}
}
