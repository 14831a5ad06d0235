package certificates

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"
)

const password = "change it"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func write(t *testing.T, name string, content []byte) string {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func oneLine(text []byte) string {
	return strings.ReplaceAll(strings.TrimSpace(string(text)), "\n", " ")
}

// stores are the same key and certificates in each form that operators have them in.
func stores(t *testing.T, a *testcerts.Authority, own *testcerts.Identity) map[string]map[string]string {
	chain := []keystore.Certificate{{Type: "X509", Content: own.Cert.Raw}, {Type: "X509", Content: a.Cert.Raw}}
	jks, trust := keystore.New(), keystore.New()
	entry := keystore.PrivateKeyEntry{CreationTime: time.Now(), PrivateKey: own.KeyDER(), CertificateChain: chain}
	if err := jks.SetPrivateKeyEntry("own", entry, []byte("key's own")); err != nil {
		t.Fatal(err)
	}
	if err := trust.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{CreationTime: time.Now(), Certificate: chain[1]}); err != nil {
		t.Fatal(err)
	}
	var jksBytes, trustBytes bytes.Buffer
	if err := jks.Store(&jksBytes, []byte(password)); err != nil {
		t.Fatal(err)
	}
	if err := trust.Store(&trustBytes, []byte(password)); err != nil {
		t.Fatal(err)
	}
	cas := []*x509.Certificate{a.Cert}
	p12 := must(pkcs12.Modern.Encode(own.Key, own.Cert, cas, password))
	p12Trust := must(pkcs12.Modern.EncodeTrustStore(cas, password))
	sealed := must(pkcs8.MarshalPrivateKey(own.Key, []byte(password), nil))
	openTrust := must(pkcs12.Passwordless.EncodeTrustStore(cas, ""))
	return map[string]map[string]string{
		"a JKS truststore, and no password for it": {
			keystoreLocation: write(t, "own.p12", p12), keystorePassword: password,
			truststoreLocation: write(t, "ca.jks", trustBytes.Bytes()),
		},
		"a PKCS12 truststore without a password, and one given": {
			keystoreLocation: write(t, "own.p12", p12), keystorePassword: password,
			truststoreLocation: write(t, "ca.p12", openTrust), truststorePassword: password,
		},
		"PEM files":       {keystoreLocation: write(t, "own.pem", own.PEM()), keystoreType: "PEM", truststoreLocation: write(t, "ca.pem", a.PEM()), truststoreType: "PEM"},
		"PEM in the keys": {keystoreKey: string(own.KeyPEM()), keystoreChain: string(own.ChainPEM()), truststoreCerts: string(a.PEM())},
		"PEM in one line, as a properties file joins lines that end in a backslash": {
			keystoreKey: oneLine(own.KeyPEM()), keystoreChain: oneLine(own.ChainPEM()), truststoreCerts: oneLine(a.PEM()),
		},
		"PEM with an encrypted key": {
			keystoreKey: string(pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: sealed})), keystoreChain: string(own.ChainPEM()),
			keyPassword: password, truststoreCerts: string(a.PEM()),
		},
		"PKCS12": {keystoreLocation: write(t, "own.p12", p12), keystorePassword: password, truststoreLocation: write(t, "ca.p12", p12Trust), truststorePassword: password},
		"JKS": {
			keystoreLocation: write(t, "own.jks", jksBytes.Bytes()), keystorePassword: password, keyPassword: "key's own",
			truststoreLocation: write(t, "ca.jks", trustBytes.Bytes()), truststorePassword: password,
		},
	}
}

func TestStoresOfEachFormWorkOnBothSides(t *testing.T) {
	a := testcerts.New("test authority")
	for name, settings := range stores(t, a, a.Issue("broker")) {
		t.Run(name, func(t *testing.T) {
			settings[clientAuth], settings[endpointIdentifying] = "required", "https"
			s := must(Read(settings))
			if s.Subject() != "CN=broker" || !s.Ends().After(time.Now()) {
				t.Errorf("%s until %v", s.Subject(), s.Ends())
			}
			if serverErr, clientErr := shake(s.Server(), s.Client("localhost")); serverErr != nil || clientErr != nil {
				t.Errorf("server: %v, client: %v", serverErr, clientErr)
			}
			if _, clientErr := shake(s.Server(), s.Client("elsewhere")); clientErr == nil {
				t.Error("another host's certificate is taken")
			}
		})
	}
}

// shake has both sides shake hands, and say a byte.
func shake(server, client *tls.Config) (serverErr, clientErr error) {
	l := must(tls.Listen("tcp", "127.0.0.1:0", server))
	defer l.Close()
	ended := make(chan error, 1)
	go func() {
		c := must(l.Accept())
		defer c.Close()
		_, err := c.Read(make([]byte, 1))
		ended <- err
	}()
	c := tls.Client(must(net.Dial("tcp", l.Addr().String())), client)
	defer c.Close()
	if clientErr = c.Handshake(); clientErr == nil {
		_, clientErr = c.Write([]byte{1})
	}
	return <-ended, clientErr
}

func TestWhoIsNotTrustedIsKeptOut(t *testing.T) {
	a, stranger := testcerts.New("test authority"), testcerts.New("stranger")
	read := func(own *testcerts.Identity, more ...string) *Set {
		settings := map[string]string{keystoreKey: string(own.KeyPEM()), keystoreChain: string(own.ChainPEM()), truststoreCerts: string(a.PEM()), endpointIdentifying: "https"}
		for i := 0; i < len(more); i += 2 {
			settings[more[i]] = more[i+1]
		}
		return must(Read(settings))
	}
	server := a.Issue("broker")
	nobody := &tls.Config{InsecureSkipVerify: true}
	for name, test := range map[string]struct {
		server, client *tls.Config
		in             bool
	}{
		"a client of a stranger":             {read(server, clientAuth, "required").Server(), read(stranger.Issue("x")).Client("localhost"), false},
		"a client without a certificate":     {read(server, clientAuth, "required").Server(), nobody, false},
		"a client of a stranger, requested":  {read(server, clientAuth, "requested").Server(), read(stranger.Issue("x")).Client("localhost"), false},
		"a client without, requested":        {read(server, clientAuth, "requested").Server(), nobody, true},
		"a client of a stranger, none asked": {read(server).Server(), read(stranger.Issue("x")).Client("localhost"), true},
		"a server of a stranger":             {read(stranger.Issue("localhost")).Server(), read(server).Client("localhost"), false},
		"a server whose time is over":        {read(a.Issue("x", testcerts.Until(time.Now().Add(-time.Minute)))).Server(), read(server).Client("localhost"), false},
		"a server by its common name only":   {read(a.Issue("localhost", testcerts.Nameless)).Server(), read(server).Client("localhost"), true},
		"another's common name":              {read(a.Issue("x", testcerts.Nameless)).Server(), read(server).Client("localhost"), false},
		"another's name, and names are free": {read(a.Issue("x", testcerts.Nameless)).Server(), read(server, endpointIdentifying, "").Client("localhost"), true},
		"a stranger, and names are free":     {read(stranger.Issue("x")).Server(), read(server, endpointIdentifying, "").Client("localhost"), false},
		"different versions":                 {read(server, enabledProtocols, "TLSv1.2").Server(), read(server, enabledProtocols, "TLSv1.3").Client("localhost"), false},
		"different suites": {
			read(server, cipherSuites, "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384").Server(),
			read(server, cipherSuites, "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256").Client("localhost"), false,
		},
		"the same suite": {
			read(server, cipherSuites, "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384").Server(),
			read(server, cipherSuites, "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384").Client("localhost"), true,
		},
	} {
		serverErr, clientErr := shake(test.server, test.client)
		if isIn := serverErr == nil && clientErr == nil; isIn != test.in {
			t.Errorf("%s: server: %v, client: %v", name, serverErr, clientErr)
		}
	}
}

func TestErrorsNameTheKeyAndNoSecret(t *testing.T) {
	a := testcerts.New("test authority")
	good := stores(t, a, a.Issue("broker"))
	other := a.Issue("other")
	for name, test := range map[string]struct {
		form, key, value, want string
	}{
		"no keystore":              {"PKCS12", keystoreLocation, "", keystoreLocation},
		"a file that is missing":   {"PKCS12", keystoreLocation, "/nowhere/own.p12", "/nowhere/own.p12"},
		"a folder":                 {"PKCS12", truststoreLocation, os.TempDir(), "not a file"},
		"a password of PKCS12":     {"PKCS12", keystorePassword, "s3cret", "the store password is incorrect"},
		"a password of JKS":        {"JKS", keystorePassword, "s3cret", keystoreLocation},
		"a key's password of JKS":  {"JKS", keyPassword, "s3cret", keystoreLocation},
		"a password of a PEM key":  {"PEM with an encrypted key", keyPassword, "s3cret", keyPassword},
		"no password of a PEM key": {"PEM with an encrypted key", keyPassword, "", keyPassword},
		"another's certificate":    {"PEM in the keys", keystoreChain, string(other.ChainPEM()), "no certificate belongs to the private key"},
		"no certificate":           {"PEM in the keys", truststoreCerts, "s3cret", truststoreCerts},
		"a file of something":      {"PKCS12", truststoreLocation, write(t, "x", []byte("s3cret")), truststoreLocation},
		"an old protocol":          {"PKCS12", enabledProtocols, "SSLv3,TLSv1", enabledProtocols},
		"an unknown suite":         {"PKCS12", cipherSuites, "TLS_X", cipherSuites},
	} {
		settings := map[string]string{}
		for k, v := range good[test.form] {
			settings[k] = v
		}
		settings[test.key] = test.value
		_, err := Read(settings)
		if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// As Java's X500Principal.getName writes them.
func TestNamesAreJavas(t *testing.T) {
	a := testcerts.New("x")
	oid := func(n ...int) asn1.ObjectIdentifier { return n }
	for want, name := range map[string]pkix.RDNSequence{
		"CN=client,OU=orders,O=Example,L=Bern,ST=BE,C=CH": {
			{{Type: oid(2, 5, 4, 6), Value: "CH"}}, {{Type: oid(2, 5, 4, 8), Value: "BE"}}, {{Type: oid(2, 5, 4, 7), Value: "Bern"}},
			{{Type: oid(2, 5, 4, 10), Value: "Example"}}, {{Type: oid(2, 5, 4, 11), Value: "orders"}}, {{Type: oid(2, 5, 4, 3), Value: "client"}},
		},
		`CN=\ a\=b\#c\<d\>e\;f\\g\"\ `: {{{Type: oid(2, 5, 4, 3), Value: ` a=b#c<d>e;f\g" `}}},
		`CN=a\,b\+c,DC=example,DC=com`: {
			{{Type: oid(0, 9, 2342, 19200300, 100, 1, 25), Value: "com"}}, {{Type: oid(0, 9, 2342, 19200300, 100, 1, 25), Value: "example"}}, {{Type: oid(2, 5, 4, 3), Value: "a,b+c"}},
		},
		"1.2.840.113549.1.9.1=#0c03614062,CN=x": {{{Type: oid(2, 5, 4, 3), Value: "x"}}, {{Type: oid(1, 2, 840, 113549, 1, 9, 1), Value: "a@b"}}},
	} {
		raw := must(asn1.Marshal(name))
		c := a.Issue("x", func(c *x509.Certificate) { c.RawSubject = raw }).Cert
		if got := Name(c.RawSubject); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestStateChangesWithTheFiles(t *testing.T) {
	a := testcerts.New("test authority")
	file := write(t, "own.pem", a.Issue("x").PEM())
	settings := map[string]string{keystoreLocation: file}
	before := StateOf(settings)
	if StateOf(settings) != before {
		t.Error("it changes by itself")
	}
	if err := os.WriteFile(file, a.Issue("another").PEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	if StateOf(settings) == before {
		t.Error("a new file looks like the old one")
	}
}
