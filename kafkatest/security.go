package kafkatest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"

	"github.com/lockstep/lockstep/internal/apptest/clustersecurity"
)

// TLS makes the brokers accept only TLS, with a certificate from a CA of the cluster's own. See
// Cluster.DialTLS, Cluster.TLSConfig and Cluster.CAFile.
func TLS() Option { return func(o *options) { o.security.TLS = true } }

// SASL makes clients authenticate with a mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. Repeat
// it to enable several. The user "admin" always exists, and is a super user.
func SASL(mechanism string) Option {
	return func(o *options) { o.security.Mechanisms = append(o.security.Mechanisms, mechanism) }
}

// User adds a SASL user. An empty password is replaced with a random one, which Cluster.Password
// returns. Without SASL it implies the mechanism PLAIN.
func User(name, password string) Option {
	return func(o *options) {
		o.security.Users = append(o.security.Users, clustersecurity.User{Name: name, Password: password})
	}
}

// ACL enables the authorizer and adds a rule, such as "allow billing read,write topic:orders" or
// "deny * write topic:audit-*". The other resources are group:NAME, transactional-id:NAME and
// cluster. Users other than "admin" may then do only what a rule allows.
func ACL(rule string) Option {
	return func(o *options) { o.security.ACLs = append(o.security.ACLs, rule) }
}

// Password returns the password of a SASL user.
func (c *Cluster) Password(user string) string {
	password, ok := c.security.Password(user)
	if !ok {
		c.t.Helper()
		c.t.Fatalf("kafkatest: there is no user %q; add it with kafkatest.User", user)
	}
	return password
}

// TLSConfig returns a new client configuration that trusts the brokers; nil without the option TLS.
func (c *Cluster) TLSConfig() *tls.Config {
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(c.security.CA()) {
		return nil
	}
	return &tls.Config{RootCAs: roots}
}

// CAFile writes the CA's certificate to a temporary PEM file, and returns the file's name.
func (c *Cluster) CAFile() string {
	c.t.Helper()
	if c.security.CA() == nil {
		c.t.Fatal("kafkatest: the cluster has no CA; add kafkatest.TLS()")
	}
	name := filepath.Join(c.t.TempDir(), "ca.pem")
	c.must(os.WriteFile(name, c.security.CA(), 0o600))
	return name
}

// DialTLS is Dial followed by a TLS handshake, for clients that take either a dialer or a TLS
// configuration: kgo.Dialer(cluster.DialTLS). Without the option TLS it is the same as Dial.
func (c *Cluster) DialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.Dial(ctx, network, address)
	config := c.TLSConfig()
	if err != nil || config == nil {
		return conn, err
	}
	config.ServerName, _, _ = net.SplitHostPort(address)
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return secured, nil
}
