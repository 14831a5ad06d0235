package keystores

import (
	"bytes"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"software.sslmate.com/src/go-pkcs12"
)

// file returns a store that testdata/generate.sh has written.
func file(t testing.TB, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func names(certs []*x509.Certificate) string {
	var all []string
	for _, c := range certs {
		all = append(all, c.Subject.CommonName)
	}
	return strings.Join(all, " ")
}

func expectChains(t *testing.T, content []byte, password, keyPassword, want string) {
	t.Helper()
	keys, err := Keys(content, password, keyPassword)
	if err != nil {
		t.Fatal(err)
	}
	var chains []string
	for _, k := range keys {
		chains = append(chains, names(k.Chain))
	}
	slices.Sort(chains)
	if got := strings.Join(chains, ", "); got != want {
		t.Errorf("chains %q, want %q", got, want)
	}
}

func TestKeystoresOfKeytoolAndOpenSSLOpen(t *testing.T) {
	for _, c := range []struct{ file, password, keyPassword string }{
		{"aes.p12", "secret", ""}, {"aes.p12", "secret", "ignored by keytool"},
		{"rc2-3des.p12", "secret", ""}, {"rc2-128-2des.p12", "secret", ""}, {"rc4.p12", "secret", ""},
		{"plain-no-mac.p12", "secret", ""}, {"empty-password.p12", "", ""}, {"unicode.p12", "pä€s", ""},
		{"key-and-trust.p12", "secret", ""}, {"key-password.p12", "secret", "another"},
		{"key-password.jks", "secret", "another"}, {"key-password.jceks", "secret", "another"},
		{"unicode.jks", "pä€swort", ""},
		{"3des.pem", "", "secret"}, {"md5-des.pem", "", "secret"}, {"aes-sha512.pem", "", "secret"},
		{"des3-sha1.pem", "", "secret"}, {"scrypt.pem", "", "secret"},
	} {
		t.Run(c.file, func(t *testing.T) {
			expectChains(t, file(t, c.file), c.password, c.keyPassword, "node ca")
		})
	}
	expectChains(t, file(t, "two-keys.p12"), "secret", "", "node ca, other ca")
}

func TestPKCS12WithPBMAC1Opens(t *testing.T) {
	ca := testcerts.New("ca")
	own := ca.Issue("node")
	content, err := pkcs12.Modern2026.Encode(own.Key, own.Cert, []*x509.Certificate{ca.Cert}, "secret")
	if err != nil {
		t.Fatal(err)
	}
	expectChains(t, content, "secret", "", "node ca")
	if _, err := Keys(content, "guess", ""); !errors.Is(err, ErrStorePassword) {
		t.Errorf("a wrong password: %v", err)
	}
}

// indefinite encodes a value as Bouncy Castle does: without lengths, and strings in parts.
func indefinite(e element) []byte {
	const octetString = 0x04
	if e.tag != octetString && e.tag&constructed == 0 {
		return e.raw
	}
	out := []byte{e.tag | constructed, 0x80}
	for part := range slices.Chunk(e.content, 100) {
		out = slices.Concat(out, []byte{octetString, byte(len(part))}, part)
	}
	for _, child := range e.children {
		out = append(out, indefinite(child)...)
	}
	return append(out, 0, 0)
}

func TestPKCS12InBEROpens(t *testing.T) {
	pfx, err := parseBER(file(t, "aes.p12"))
	if err != nil {
		t.Fatal(err)
	}
	expectChains(t, indefinite(pfx), "secret", "", "node ca")
}

func TestPEMOpensAsPeopleWriteIt(t *testing.T) {
	text := string(file(t, "3des.pem"))
	for name, written := range map[string]string{
		"BOM and CRLF":    "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"),
		"indented":        strings.ReplaceAll(text, "\n", "\n    "),
		"one line":        strings.ReplaceAll(text, "\n", ""),
		"escaped breaks":  strings.ReplaceAll(text, "\n", `\n`),
		"with attributes": strings.ReplaceAll(text, "-----BEGIN", "Bag Attributes\n  a: b\n-----BEGIN"),
		"old labels":      strings.ReplaceAll(text, " CERTIFICATE", " X509 CERTIFICATE"),
	} {
		t.Run(name, func(t *testing.T) { expectChains(t, []byte(written), "", "secret", "node ca") })
	}
}

func TestTruststoresTrustWhatJavaTrusts(t *testing.T) {
	for _, c := range []struct{ file, password, want string }{
		{"ca.pem", "", "ca"}, {"trust.p12", "secret", "ca"}, {"trust-openssl.p12", "secret", "ca"},
		{"trust.jks", "secret", "ca"}, {"trust.jks", "", "ca"}, {"trust.p12", "", ""},
		{"key-and-trust.p12", "secret", "ca node"},
		// The CA in a key's chain is not trusted.
		{"aes.p12", "secret", "node"}, {"key-password.jks", "secret", "node"},
		{"key-password.jceks", "", "node"}, {"empty-password.p12", "secret", "node"},
	} {
		certs, err := Trusted(file(t, c.file), c.password)
		if err != nil || names(certs) != c.want {
			t.Errorf("%s with password %q: %q, %v; want %q", c.file, c.password, names(certs), err, c.want)
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	for _, c := range []struct{ file, password, keyPassword, want string }{
		{"aes.p12", "guess", "", "store password"}, {"aes.p12", "", "", "store password"},
		{"key-password.jks", "guess", "another", "store password"},
		{"key-password.jks", "secret", "guess", "key password"},
		{"key-password.jceks", "secret", "", "key password"},
		{"key-password.p12", "secret", "", "key password"}, {"3des.pem", "", "guess", "key password"},
		{"trust.jks", "secret", "", "no private key"}, {"ca.pem", "", "", "no PEM private key"},
		{"dek-info.pem", "", "secret", "openssl pkcs8 -topk8"},
		{"generate.sh", "secret", "", "not a PEM, PKCS12, JKS or JCEKS store"},
	} {
		_, err := Keys(file(t, c.file), c.password, c.keyPassword)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "guess") {
			t.Errorf("%v: %v", c, err)
		}
	}
}

// A node may read a store while another process writes it.
func TestTruncatedStoresAreRejected(t *testing.T) {
	for _, name := range []string{"aes.p12", "key-password.jks"} {
		content := file(t, name)
		for size := range len(content) {
			if _, err := Keys(content[:size], "secret", "another"); err == nil {
				t.Fatalf("%s opens with %d of %d bytes", name, size, len(content))
			}
		}
	}
}

func TestParserLimitsDepthAndWork(t *testing.T) {
	if _, err := parseBER(bytes.Repeat([]byte{tagSequence, 0x80}, 1<<20)); err == nil {
		t.Error("unlimited nesting is accepted")
	}
	// PBE-SHA1-3DES with an empty salt and 2^31-1 iterations.
	algorithm, err := parseBER([]byte("\x30\x16\x06\x0a\x2a\x86\x48\x86\xf7\x0d\x01\x0c\x01\x03" +
		"\x30\x08\x04\x00\x02\x04\x7f\xff\xff\xff"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := decrypt(algorithm, nil, "secret"); err == nil || !strings.Contains(err.Error(), "limit") {
		t.Errorf("too many iterations: %v", err)
	}
}

func FuzzStores(f *testing.F) {
	for _, name := range []string{
		"plain-no-mac.p12", "empty-password.p12", "aes.p12", "key-password.jks", "scrypt.pem",
	} {
		f.Add(file(f, name))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		keys, err := Keys(content, "", "secret") // no store password, so no digest hides a change
		if err == nil && (len(keys) == 0 || indexOfLeaf(keys[0].Private, keys[0].Chain) != 0) {
			t.Error("a key without its certificate")
		}
		_, _ = Trusted(content, "")
	})
}
