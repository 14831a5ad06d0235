package tcpnet_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/testcerts"
	"github.com/lockstep/lockstep/network"
	"github.com/lockstep/lockstep/network/tcpnet"
)

// secure gives a network a certificate in a file, and answers what it tells of it.
func secure(t testing.TB, l *loop, n *tcpnet.Net, name, file string, more ...string) <-chan error {
	settings := map[string]string{"ssl.keystore.location": file, "ssl.truststore.location": file}
	for i := 0; i < len(more); i += 2 {
		settings[more[i]] = more[i+1]
	}
	told := make(chan error, 10)
	l.do(func() {
		n.Secure(name, settings, func(c network.Certificate, err error) {
			if err == nil && c.Ends == 0 {
				err = errors.New("the certificate has no end")
			}
			told <- err
		})
	})
	return told
}

func writeFile(t testing.TB, name string, content []byte) {
	t.Helper()
	if err := os.WriteFile(name+".new", content, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(name+".new", name); err != nil {
		t.Fatal(err)
	}
}

// tlsServer is server with TLS.
func tlsServer(t testing.TB, file string, h network.Handler, more ...string) (told <-chan error, addr network.Addr) {
	l := newLoop(t)
	n := tcpnet.New(l, tcpnet.Options{FilesCheck: time.Millisecond})
	t.Cleanup(n.Close)
	told = secure(t, l, n, "OUTSIDE", file, more...)
	if err := <-told; err != nil {
		t.Fatal(err)
	}
	l.do(func() {
		p := network.Protocol{Decode: raw, MaxFrame: 1 << 20, TLS: "OUTSIDE"}
		listener, err := n.Listen("127.0.0.1:0", p, func(network.Conn) network.Handler { return h })
		if err != nil {
			panic(err)
		}
		addr = listener.Addr()
	})
	return told, addr
}

func TestWhoSpeaksNoTLSIsToldApart(t *testing.T) {
	a := testcerts.New("test authority")
	file := filepath.Join(t.TempDir(), "own.pem")
	writeFile(t, file, a.Issue("x").PEM())
	for name, hello := range map[string]string{"http": "GET / HTTP/1.1\r\n\r\n", "kafka": "\x00\x00\x00\x20\x00\x12\x00\x04"} {
		h := newHandler(release)
		_, addr := tlsServer(t, file, h)
		io.WriteString(dial(t, addr), hello)
		var failed *network.HandshakeError
		if err := <-h.closed; !errors.As(err, &failed) || !failed.NotTLS || string(failed.Prefix[:]) != hello[:4] {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestPeerIsKnownByItsCertificate(t *testing.T) {
	a := testcerts.New("test authority")
	file := filepath.Join(t.TempDir(), "own.pem")
	writeFile(t, file, a.Issue("x").PEM())
	names := make(chan string, 1)
	h := newHandler(func(c network.Conn, f *network.Frame) {
		names <- c.(network.Certified).PeerName()
		f.Release()
	})
	h.closed = make(chan error, 10)
	_, addr := tlsServer(t, file, h, "ssl.client.auth", "requested")
	client := a.Issue("client")
	config := &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{{Certificate: [][]byte{client.Cert.Raw}, PrivateKey: client.Key}}}
	for _, want := range []string{"CN=client", ""} {
		c, err := tls.Dial("tcp", string(addr), config)
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(c, "\x00\x00\x00\x01x")
		if got := <-names; got != want {
			t.Errorf("it is %q, want %q", got, want)
		}
		c.Close()
		config.Certificates = nil
	}
}

func TestChangedCertificateIsUsedAndABrokenOneIsNot(t *testing.T) {
	a := testcerts.New("test authority")
	file := filepath.Join(t.TempDir(), "own.pem")
	writeFile(t, file, a.Issue("first").PEM())
	h := newHandler(release)
	h.closed = make(chan error, 10)
	told, addr := tlsServer(t, file, h, "ssl.allow.dn.changes", "true", "ssl.allow.san.changes", "true")
	if name := shownBy(t, a, addr); name != "first" {
		t.Fatalf("it is %s", name)
	}
	writeFile(t, file, []byte("something else"))
	if err := <-told; err == nil {
		t.Error("a broken file is taken")
	}
	if name := shownBy(t, a, addr); name != "first" {
		t.Errorf("it is %s", name)
	}
	writeFile(t, file, a.Issue("second").PEM())
	if err := <-told; err != nil {
		t.Error(err)
	}
	if name := shownBy(t, a, addr); name != "second" {
		t.Errorf("it is %s", name)
	}
}

// shownBy is whose certificate a server shows.
func shownBy(t *testing.T, a *testcerts.Authority, addr network.Addr) string {
	t.Helper()
	trusted := x509.NewCertPool()
	trusted.AddCert(a.Cert)
	c, err := tls.Dial("tcp", string(addr), &tls.Config{RootCAs: trusted})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0].Subject.CommonName
}

// A client that is set up wrongly learns why: its own error names the certificate, not a lost connection.
func TestRefusedClientIsToldWhy(t *testing.T) {
	a := testcerts.New("test authority")
	file := filepath.Join(t.TempDir(), "own.pem")
	writeFile(t, file, a.Issue("x").PEM())
	h := newHandler(release)
	_, addr := tlsServer(t, file, h, "ssl.client.auth", "required")
	c, err := tls.Dial("tcp", string(addr), &tls.Config{InsecureSkipVerify: true})
	if err == nil {
		_, err = c.Read(make([]byte, 1))
	}
	var alert *net.OpError
	if !errors.As(err, &alert) || alert.Op != "remote error" {
		t.Errorf("the client sees %v", err)
	}
	var failed *network.HandshakeError
	if err := <-h.closed; !errors.As(err, &failed) || failed.NotTLS {
		t.Errorf("the server sees %v", err)
	}
}
