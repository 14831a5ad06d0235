package daemon

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"testing"
	"time"
)

func startHTTPPort(t *testing.T, limit int) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := newHTTPPort(l, limit, answerHealth(func() []string { return nil }))
	// Only the limit may close a connection in these tests.
	p.server.ReadTimeout, p.server.IdleTimeout = 0, 0
	go p.serve()
	t.Cleanup(func() { p.server.Close() })
	return l.Addr().String()
}

func dialAndSend(t *testing.T, address, text string) net.Conn {
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(time.Minute))
	if _, err := io.WriteString(c, text); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestFullHTTPPortClosesUnusedConnectionsForNewOnes(t *testing.T) {
	const limit, clients = 4, 12
	for name, sent := range map[string]string{
		"silent":            "",
		"unfinished header": "GET / HTTP/1.1\r\nHost:",
		"unfinished body":   "GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n",
		"kept alive":        "GET / HTTP/1.1\r\nHost: a\r\n\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address := startHTTPPort(t, limit)
			closed := make(chan error, clients)
			for range clients {
				c := dialAndSend(t, address, sent)
				go func() {
					_, err := io.ReadAll(c)
					closed <- err
				}()
			}
			for range clients - limit {
				if err := <-closed; errors.Is(err, os.ErrDeadlineExceeded) {
					t.Fatalf("more than %d connections stay open", limit)
				}
			}
			probe := http.Client{Timeout: time.Minute}
			resp, err := probe.Get("http://" + address)
			if err != nil {
				t.Fatal(err)
			}
			if resp.Body.Close(); resp.StatusCode != http.StatusOK {
				t.Errorf("the probe got %s", resp.Status)
			}
		})
	}
}

func TestHTTPConnectionsHaveTheirOwnFiles(t *testing.T) {
	for _, limit := range []uint64{256, 1024, 4096, 65536} {
		forLogsAndClients := 2 * MaxConnections(limit)
		if left := int(limit) - forLogsAndClients - httpConnections(limit); left < 48 {
			t.Errorf("of %d files, %d are left for listeners and other nodes", limit, left)
		}
	}
}
