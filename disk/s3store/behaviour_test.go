package s3store

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/testkit/tests3"
)

func isRead(r *http.Request) bool    { return r.Header.Get("Range") != "" }
func isListing(r *http.Request) bool { return r.URL.Query().Has("list-type") }

func where(selects func(*http.Request) bool, f tests3.Fault) tests3.Fault {
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if selects(r) {
			f(w, r, next)
		} else {
			next.ServeHTTP(w, r)
		}
	}
}

func Test403MeansMissingDeniedOrArchived(t *testing.T) {
	server := tests3.Fake(t)
	s := open(t, optionsOf(server))
	server.SetFault(where(isRead, tests3.Fail(403, "AccessDenied", "")))
	wantError(t, await(func(done func(error)) { s.Put("a/bc", disk.Body{}, done) }), nil)
	wantError(t, get(s, 0, nil), disk.ErrNotExist)
	wantError(t, put(s, []byte("x")), nil)
	wantError(t, get(s, 0, nil), disk.ErrStoreRejected, "s3:GetObject")
	server.SetFault(where(isRead, tests3.Fail(403, "InvalidObjectState", "")))
	wantError(t, get(s, 0, make([]byte, 1)), disk.ErrArchived)
	wantError(t, s.Check(t.Context(), ""), disk.ErrStoreRejected, "archived")
}

func TestCheckTestsWhatABrokerReliesOn(t *testing.T) {
	responds := func(status int, body string) tests3.Fault {
		return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			w.WriteHeader(status)
			fmt.Fprint(w, body)
		}
	}
	nth := func(n int, method string) func(*http.Request) bool {
		return func(r *http.Request) bool {
			if r.Method == method {
				n--
			}
			return r.Method == method && n == 0
		}
	}
	denies := tests3.Fail(403, "AccessDenied", "")
	for cause, fault := range map[string]tests3.Fault{
		"is not listed":             where(isListing, responds(200, "<ListBucketResult/>")),
		"overwriting":               where(nth(2, "PUT"), denies),
		"still exists":              where(nth(1, "DELETE"), responds(204, "")),
		"deleting a missing object": where(nth(2, "DELETE"), denies),
		"reading a missing object":  where(nth(4, "GET"), responds(404, "")),
	} {
		server := tests3.Fake(t)
		server.SetFault(fault)
		wantError(t, open(t, optionsOf(server)).Check(t.Context(), ""), disk.ErrStoreRejected, cause)
	}
}

func TestCABundleAppliesToTheBucketAndToSTS(t *testing.T) {
	// Otherwise the first handshake parses the system's CAs within roleTimeout, and that takes
	// seconds with -race on a busy machine.
	_, _ = x509.SystemCertPool()
	_, fake := mockedChain(t, "role_arn=r\nsource_profile=base", "")
	fake.AccessKeyID, fake.SecretAccessKey = "r<static", "s"
	fake.SetFault(where(func(r *http.Request) bool { return r.Method == "POST" }, serveRoles))
	server := httptest.NewUnstartedServer(fake)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	t.Setenv("AWS_ENDPOINT_URL_STS", server.URL)
	o := Options{Endpoint: server.URL, Region: fake.Region, Bucket: fake.Bucket}
	check := func(skipCertificateCheck bool) error {
		o.SkipCertificateCheck = skipCertificateCheck
		s, err := Open(inline{}, o)
		if err != nil {
			return err
		}
		defer s.Close()
		return s.Check(t.Context(), "")
	}
	wantError(t, check(true), disk.ErrStoreRejected, "role_arn", "certificate")
	bundle := filepath.Join(t.TempDir(), "ca.pem")
	t.Setenv("AWS_CA_BUNDLE", bundle)
	wantError(t, check(false), disk.ErrStoreRejected, "AWS_CA_BUNDLE", bundle)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	wantError(t, os.WriteFile(bundle, ca, 0o600), nil)
	wantError(t, check(false), nil)
}
