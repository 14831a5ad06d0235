// Package tests3 is an S3 server for tests, in the test's process and on loopback.
//
// gofakes3 keeps the objects. This package adds authentication, checksums and faults.
package tests3

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"html"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

// Server has one bucket and one pair of static keys.
type Server struct {
	Endpoint, Region, Bucket     string
	AccessKeyID, SecretAccessKey string

	objects               http.Handler
	fault                 atomic.Pointer[Fault]
	requests, connections atomic.Int64
}

// Fault handles a request in place of the server. It may pass the request on to next.
type Fault func(w http.ResponseWriter, r *http.Request, next http.Handler)

// Fake starts a server with an empty bucket, until the test ends.
func Fake(t testing.TB) *Server {
	t.Helper()
	s := &Server{
		Region: "us-east-1", Bucket: "tiered",
		AccessKeyID: "fake-key-id", SecretAccessKey: "fake-secret-key",
	}
	backend := s3mem.New()
	if err := backend.CreateBucket(s.Bucket); err != nil {
		t.Fatal(err)
	}
	s.objects = gofakes3.New(backend).Server()
	server := httptest.NewUnstartedServer(s)
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			s.connections.Add(1)
		}
	}
	server.Start()
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	s.Endpoint = server.URL
	return s
}

// SetFault applies a fault to all later requests. nil heals the server.
func (s *Server) SetFault(f Fault) { s.fault.Store(&f) }

// Requests is how many requests have arrived.
func (s *Server) Requests() int64 { return s.requests.Load() }

// Connections is how many connections clients have opened.
func (s *Server) Connections() int64 { return s.connections.Load() }

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.requests.Add(1)
	if f := s.fault.Load(); f != nil && *f != nil {
		(*f)(w, r, http.HandlerFunc(s.serve))
		return
	}
	s.serve(w, r)
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	if !s.authenticate(w, r) {
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		respond(w, http.StatusBadRequest, "IncompleteBody", err.Error(), "")
		return
	}
	crc := crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))
	sum := binary.BigEndian.AppendUint32(nil, crc)
	claimed := r.Header.Get("X-Amz-Checksum-Crc32c")
	if claimed != "" && claimed != base64.StdEncoding.EncodeToString(sum) {
		respond(w, http.StatusBadRequest, "BadDigest", "wrong CRC32C", "")
		return
	}
	if claimed != "" {
		w.Header().Set("X-Amz-Checksum-Crc32c", claimed)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	s.objects.ServeHTTP(w, r)
}

// respond writes S3's error document.
func respond(w http.ResponseWriter, status int, code, message, region string) {
	w.Header().Set("Content-Type", "application/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message><Region>%s</Region></Error>",
		code, html.EscapeString(message), region)
}
