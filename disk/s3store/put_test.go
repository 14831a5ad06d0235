package s3store

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/testkit/tests3"
)

// testCorruptUpload flips a bit between the store and its server.
func testCorruptUpload(t *testing.T, o Options) {
	server := strings.TrimPrefix(o.Endpoint, "http://")
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "http", server
		if body, _ := io.ReadAll(r.In.Body); len(body) > 0 {
			body[len(body)/2] ^= 1
			r.Out.Body = io.NopCloser(bytes.NewReader(body))
		}
	}})
	defer proxy.Close()
	o.Endpoint = proxy.URL
	s := open(t, o)
	wantError(t, put(s, make([]byte, 100_000)), disk.ErrStoreUnavailable, "BadDigest")
}

func TestServerRejectsACorruptUpload(t *testing.T) {
	server := tests3.Fake(t)
	testCorruptUpload(t, optionsOf(server))
	s := open(t, optionsOf(server))
	wantError(t, get(s, 0, nil), disk.ErrNotExist)
	before := server.Requests()
	if err := put(s, []byte("abc")); err != nil || server.Requests() != before+1 {
		t.Errorf("a Put with a verified CRC took %d requests, %v", server.Requests()-before, err)
	}
}

func TestServerWithoutCRCsGetsMD5(t *testing.T) {
	for name, onCRC := range map[string]tests3.Fault{
		"rejects": tests3.Fail(400, "InvalidArgument", "Unsupported header x-amz-checksum-crc32c"),
		"ignores": func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.Header().Set("ETag", "x")
		},
	} {
		server := tests3.Fake(t)
		server.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.Header.Get("X-Amz-Checksum-Crc32c") != "" {
				onCRC(w, r, next)
			} else {
				next.ServeHTTP(w, r)
			}
		})
		s := open(t, optionsOf(server))
		for _, want := range []int64{2, 3} {
			if err := put(s, []byte("abc")); err != nil || server.Requests() != want {
				t.Errorf("%s: %d requests, want %d; %v", name, server.Requests(), want, err)
			}
		}
		testCorruptUpload(t, optionsOf(server))
	}
}

func TestPutHasTheStorageClassAndTheSessionToken(t *testing.T) {
	server := tests3.Fake(t)
	server.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		h := r.Header
		if h.Get("X-Amz-Storage-Class") != "STANDARD_IA" ||
			h.Get("X-Amz-Security-Token") != "token" {
			t.Errorf("headers: %v", h)
		}
		next.ServeHTTP(w, r)
	})
	o := optionsOf(server)
	o.StorageClass, o.SessionToken = "STANDARD_IA", "token"
	if err := put(open(t, o), []byte("abc")); err != nil {
		t.Error(err)
	}
}
