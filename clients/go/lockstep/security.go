package lockstep

import (
	"crypto/tls"
	"crypto/x509"
	"os"
)

type security struct {
	CAFile    string
	Mechanism string
	User      string
	Passwords map[string]string
}

// SASL returns the first mechanism and the first user; both are empty without authentication.
func (c *Cluster) SASL() (mechanism, user string) {
	return c.notice.Security.Mechanism, c.notice.Security.User
}

// Password returns the password of a SASL user.
func (c *Cluster) Password(user string) string {
	password, ok := c.notice.Security.Passwords[user]
	if !ok {
		c.t.Helper()
		c.t.Fatalf("lockstep: there is no user %q; add it with --user", user)
	}
	return password
}

// CAFile returns the name of a PEM file with the CA's certificate; it is empty without --tls.
func (c *Cluster) CAFile() string { return c.notice.Security.CAFile }

// TLSConfig returns a new client configuration that trusts the brokers; it is nil without --tls.
func (c *Cluster) TLSConfig() *tls.Config {
	c.t.Helper()
	if c.CAFile() == "" {
		return nil
	}
	certificate, err := os.ReadFile(c.CAFile())
	c.must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	return &tls.Config{RootCAs: roots}
}
