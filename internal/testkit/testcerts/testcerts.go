// Package testcerts makes certificates for tests: an authority of the test's own, and what it signs.
package testcerts

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"time"
)

// Authority signs certificates. Peers that trust the authority's own certificate trust them.
type Authority struct {
	Cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// New makes an authority.
func New(name string) *Authority {
	template := newTemplate(pkix.Name{CommonName: name}, time.Now().AddDate(10, 0, 0))
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign|x509.KeyUsageDigitalSignature
	key := newKey()
	return &Authority{sign(template, template, &key.PublicKey, key), key}
}

// PEM is the authority's certificate.
func (a *Authority) PEM() []byte { return encode("CERTIFICATE", a.Cert.Raw) }

// Identity is a key with its certificate.
type Identity struct {
	Key  *ecdsa.PrivateKey
	Cert *x509.Certificate
	by   *Authority
}

// Option changes a certificate before it is signed.
type Option func(*x509.Certificate)

// Until is when the certificate ends.
func Until(t time.Time) Option { return func(c *x509.Certificate) { c.NotAfter = t } }

// Nameless leaves the alternative names out, as keytool does.
func Nameless(c *x509.Certificate) { c.DNSNames, c.IPAddresses = nil, nil }

// Issue makes an identity for a host of that name, and for this machine as clients on it see it.
func (a *Authority) Issue(name string, options ...Option) *Identity {
	c := newTemplate(pkix.Name{CommonName: name}, time.Now().AddDate(1, 0, 0))
	c.DNSNames, c.IPAddresses = []string{name, "localhost"}, []net.IP{net.IPv4(127, 0, 0, 1)}
	c.KeyUsage = x509.KeyUsageDigitalSignature
	c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	for _, option := range options {
		option(c)
	}
	key := newKey()
	return &Identity{key, sign(c, a.Cert, &key.PublicKey, a.key), a}
}

// KeyPEM is the private key, as PKCS #8.
func (i *Identity) KeyPEM() []byte { return encode("PRIVATE KEY", i.KeyDER()) }

// KeyDER is the private key, as PKCS #8.
func (i *Identity) KeyDER() []byte { return must(x509.MarshalPKCS8PrivateKey(i.Key)) }

// ChainPEM is the certificate, and its authority's behind it.
func (i *Identity) ChainPEM() []byte { return append(encode("CERTIFICATE", i.Cert.Raw), i.by.PEM()...) }

// PEM is all that a server needs in one file.
func (i *Identity) PEM() []byte { return append(i.KeyPEM(), i.ChainPEM()...) }

func newKey() *ecdsa.PrivateKey { return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)) }

func newTemplate(name pkix.Name, until time.Time) *x509.Certificate {
	serial := must(rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 100)))
	return &x509.Certificate{SerialNumber: serial, Subject: name, NotBefore: time.Now().Add(-time.Hour), NotAfter: until}
}

func sign(c, parent *x509.Certificate, public any, by *ecdsa.PrivateKey) *x509.Certificate {
	return must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, c, parent, public, by))))
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
