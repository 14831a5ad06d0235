package certificates

import (
	"bytes"
	"crypto/x509"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

func TestReplacementIsValidatedAsKafkaValidatesIt(t *testing.T) {
	old, next := testcerts.New("old CA"), testcerts.New("new CA")
	both := string(old.PEM()) + string(next.PEM())
	with := func(own *testcerts.Identity, more ...string) map[string]string {
		s := map[string]string{
			keystoreKey: string(own.KeyPEM()), keystoreChain: string(own.ChainPEM()),
			truststoreCerts: string(old.PEM()), clientAuth: "required", role: rolePeer,
		}
		for i := 0; i < len(more); i += 2 {
			s[more[i]] = more[i+1]
		}
		return s
	}
	own, renewed, moved := old.Issue("node"), old.Issue("node"), next.Issue("node")
	expired := old.Issue("node", testcerts.Until(time.Now().Add(-time.Minute)))
	early := old.Issue("node", func(c *x509.Certificate) { c.NotBefore = time.Now().Add(time.Hour) })
	wider := old.Issue("node", func(c *x509.Certificate) { c.DNSNames = append(c.DNSNames, "more") })
	renamed := old.Issue("node", func(c *x509.Certificate) { c.Subject.CommonName = "other" })
	serverOnly := old.Issue("node", func(c *x509.Certificate) { c.ExtKeyUsage = c.ExtKeyUsage[:1] })
	for _, c := range []struct {
		name          string
		before, after map[string]string
		want          string // in the error; empty: accepted
	}{
		{"renewed", with(own), with(renewed), ""},
		{"expired", with(own), with(expired), "expired on"},
		{"not valid yet", with(own), with(early), "not valid before"},
		{"renewed too late", with(expired), with(renewed), ""},
		{"another DN", with(own), with(renamed), allowDNChanges},
		{"another DN, allowed", with(own), with(renamed, allowDNChanges, "true"), ""},
		{"more SANs", with(own), with(wider), ""},
		{"fewer SANs", with(wider), with(own), "alternative names more"},
		{"fewer SANs, allowed", with(wider), with(own, allowSANChanges, "true"), ""},
		{"no client authentication", with(own), with(serverOnly), "would reject the new certificate"},
		{"a truststore is added", with(own, truststoreCerts, ""), with(own), "needs a restart"},
		{"a truststore is removed", with(own), with(own, truststoreCerts, ""), "needs a restart"},
		{"new CA at once", with(own), with(moved, truststoreCerts, both), "current truststore"},
		{"old CA removed early", with(own), with(own, truststoreCerts, string(next.PEM())), "new truststore"},
		{"new CA, only for clients", with(own, role, "server"), with(moved, role, "server"), ""},
		{"new CA, step 1", with(own), with(own, truststoreCerts, both), ""},
		{"new CA, step 2", with(own, truststoreCerts, both), with(moved, truststoreCerts, both), ""},
		{"new CA, step 3", with(moved, truststoreCerts, both), with(moved, truststoreCerts, string(next.PEM())), ""},
		{
			"no suite for the key", with(own),
			with(renewed, cipherSuites, "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"), "no suite for the new ECDSA",
		},
	} {
		_, err := must(Read(c.before)).ReadReplacement(c.after)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

func TestEachSideSelectsAKeyThatFits(t *testing.T) {
	ca := testcerts.New("ca")
	only := func(usage x509.ExtKeyUsage) testcerts.Option {
		return func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{usage} }
	}
	jks := keystore.New()
	for alias, own := range map[string]*testcerts.Identity{
		"a": ca.Issue("expired", testcerts.Until(time.Now().Add(-time.Minute))),
		"b": ca.Issue("client", only(x509.ExtKeyUsageClientAuth)),
		"c": ca.Issue("server", only(x509.ExtKeyUsageServerAuth)),
		"d": ca.Issue("second", only(x509.ExtKeyUsageServerAuth)),
	} {
		chain := []keystore.Certificate{{Type: "X509", Content: own.Cert.Raw}}
		entry := keystore.PrivateKeyEntry{PrivateKey: own.KeyDER(), CertificateChain: chain}
		if err := jks.SetPrivateKeyEntry(alias, entry, []byte(password)); err != nil {
			t.Fatal(err)
		}
	}
	var content bytes.Buffer
	if err := jks.Store(&content, []byte(password)); err != nil {
		t.Fatal(err)
	}
	s := must(Read(map[string]string{
		keystoreLocation: write(t, "own.p12", content.Bytes()), keystorePassword: password,
		keystoreType: "PKCS12", truststoreCerts: string(ca.PEM()),
		clientAuth: "required", endpointIdentifying: "https",
	}))
	for _, host := range []string{"127.0.0.1", "server", "second"} {
		if serverErr, clientErr := shake(s.Server(), s.Client(host)); serverErr != nil || clientErr != nil {
			t.Errorf("%s: server: %v, client: %v", host, serverErr, clientErr)
		}
	}
	if !s.Ends().After(time.Now()) {
		t.Errorf("the unused certificate counts: %v", s.Ends())
	}
}

func TestEncryptedTruststoreNeedsItsPasswordOnlyIfItIsUsed(t *testing.T) {
	ca := testcerts.New("ca")
	trust := must(pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{ca.Cert}, password))
	settings := map[string]string{
		keystoreLocation:   write(t, "own.pem", ca.Issue("node").PEM()),
		truststoreLocation: write(t, "ca.p12", trust),
	}
	if s, err := Read(settings); err != nil || s.trusted == nil {
		t.Errorf("an unused truststore must open, and not fall back to the system's CAs: %v", err)
	}
	for key, value := range map[string]string{clientAuth: "required", role: rolePeer} {
		used := maps.Clone(settings)
		used[key] = value
		if _, err := Read(used); err == nil || !strings.Contains(err.Error(), truststorePassword) {
			t.Errorf("%s=%s: %v", key, value, err)
		}
	}
}

func TestBrokerNeedsNoKeystoreToConnectToControllers(t *testing.T) {
	settings := map[string]string{truststoreCerts: string(testcerts.New("ca").PEM()), role: roleClient}
	s := must(must(Read(settings)).ReadReplacement(settings))
	if s.Subject() != "" || !s.Ends().IsZero() {
		t.Errorf("certificate %q until %v", s.Subject(), s.Ends())
	}
}
