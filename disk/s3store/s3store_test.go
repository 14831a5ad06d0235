package s3store

import (
	"context"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/internal/testkit/s3server"
	"github.com/lockstep/lockstep/internal/testkit/tests3"
)

// inline runs callbacks on the store's goroutines.
type inline struct{}

func (inline) Post(f func()) { f() }

func optionsOf(s *tests3.Server) Options {
	return Options{
		Endpoint: s.Endpoint, Region: s.Region, Bucket: s.Bucket,
		AccessKeyID: s.AccessKeyID, SecretAccessKey: s.SecretAccessKey,
	}
}

func open(t *testing.T, o Options) *Store {
	t.Helper()
	if o.AccessKeyID == "" || !strings.Contains(o.Endpoint, "://127.0.0.1:") {
		t.Fatal("tests use static keys and loopback")
	}
	s, err := Open(inline{}, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func await(call func(done func(error))) error {
	result := make(chan error, 1)
	call(func(err error) { result <- err })
	return <-result
}

func put(s *Store, content []byte) error {
	return await(func(done func(error)) { s.Put("a/b", disk.Body{Bytes: content}, done) })
}

func get(s *Store, pos int64, p []byte) error {
	return await(func(done func(error)) {
		s.Get("a/b", pos, p, func(_ int, _ int64, err error) { done(err) })
	})
}

func wantError(t *testing.T, err, kind error, parts ...string) {
	t.Helper()
	if !errors.Is(err, kind) {
		t.Errorf("got %v, want %v", err, kind)
		return
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("the error lacks %q: %v", part, err)
		}
	}
}

// testWrongSettings requires each call to name the wrong setting, and no key.
func testWrongSettings(t *testing.T, right Options, wrong map[string]func(o *Options)) {
	for cause, change := range wrong {
		o := right
		change(&o)
		s := open(t, o)
		for _, err := range []error{
			s.Check(t.Context(), ""), put(s, make([]byte, 8<<20)), get(s, 0, nil),
		} {
			wantError(t, err, disk.ErrStoreRejected, cause, o.Bucket, o.Endpoint)
			for _, key := range []string{right.SecretAccessKey, o.SecretAccessKey, o.AccessKeyID} {
				if err != nil && strings.Contains(err.Error(), key) {
					t.Errorf("the error has a key: %v", err)
				}
			}
		}
	}
	if err := open(t, right).Check(t.Context(), "prefix/"); err != nil {
		t.Error(err)
	}
}

func wrongSettings() map[string]func(o *Options) {
	return map[string]func(o *Options){
		"the bucket does not exist":        func(o *Options) { o.Bucket = "misspelled" },
		"secret access key does not match": func(o *Options) { o.SecretAccessKey = "wrong-secret" },
		"does not know the access key id": func(o *Options) {
			o.AccessKeyID, o.SecretAccessKey = o.SecretAccessKey, o.AccessKeyID
		},
	}
}

func TestErrorNamesTheWrongSetting(t *testing.T) {
	wrong := wrongSettings()
	wrong[`in region us-east-1, not in "eu-west-1"`] = func(o *Options) { o.Region = "eu-west-1" }
	wrong["HTTP response to HTTPS client"] = func(o *Options) {
		o.Endpoint = strings.Replace(o.Endpoint, "http", "https", 1)
	}
	testWrongSettings(t, optionsOf(tests3.Fake(t)), wrong)
}

func TestRealServerRejectsWrongSettingsAndChecksums(t *testing.T) {
	program := os.Getenv(s3server.Variable)
	if program == "" {
		t.Skip("needs a real S3 server: see make tiered-test")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	server, err := s3server.Start(ctx, program, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Stop()
	o := Options{
		Endpoint: server.Endpoint, Region: s3server.Region, Bucket: s3server.Bucket,
		AccessKeyID: s3server.AccessKeyID, SecretAccessKey: s3server.SecretAccessKey,
	}
	testWrongSettings(t, o, wrongSettings())
	testCorruptUpload(t, o)
}

func TestResponsesMapToErrors(t *testing.T) {
	server := tests3.Fake(t)
	s := open(t, optionsOf(server))
	webServer := func(status int) tests3.Fault {
		return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			http.Error(w, "<html>\n"+strings.Repeat("page ", 1000), status)
		}
	}
	for _, c := range []struct {
		fault tests3.Fault
		kind  error
		text  string
	}{
		{tests3.Fail(403, "RequestTimeTooSkewed", ""), disk.ErrStoreRejected, "clock"},
		{tests3.Fail(403, "AccessDenied", ""), disk.ErrStoreRejected, "s3:ListBucket"},
		{tests3.Fail(301, "PermanentRedirect", ""), disk.ErrStoreRejected, "another region"},
		{tests3.Fail(400, "RequestTimeout", ""), disk.ErrStoreUnavailable, "RequestTimeout"},
		{tests3.Fail(429, "TooManyRequests", ""), disk.ErrStoreUnavailable, "429"},
		{tests3.Fail(500, "InternalError", "a\nb"), disk.ErrStoreUnavailable, "InternalError: a"},
		{webServer(404), disk.ErrStoreRejected, notS3},
		{webServer(502), disk.ErrStoreUnavailable, "502"},
	} {
		server.SetFault(c.fault)
		deleted := await(func(done func(error)) { s.Delete("a/b", done) })
		listed := s.Probe(t.Context(), "")
		for _, err := range []error{get(s, 0, nil), put(s, nil), deleted, listed} {
			wantError(t, err, c.kind, c.text)
			if err != nil && (len(err.Error()) > 500 || strings.Contains(err.Error(), "\n")) {
				t.Errorf("the error does not fit a log line: %v", err)
			}
		}
	}
	server.SetFault(webServer(200))
	wantError(t, put(s, []byte("x")), disk.ErrStoreRejected, notS3)
}

func TestMalformedOptionsAreRejectedWithoutASecret(t *testing.T) {
	for text, change := range map[string]func(o *Options){
		"http:// or https://":  func(o *Options) { o.Endpoint = "127.0.0.1:9000" },
		"no path":              func(o *Options) { o.Endpoint += "/tiered" },
		"no user":              func(o *Options) { o.Endpoint = "http://id:hunter2@127.0.0.1:1" },
		"invalid bucket name":  func(o *Options) { o.Bucket = "s3://tiered" },
		"must be set together": func(o *Options) { o.AccessKeyID = "" },
	} {
		o := Options{
			Endpoint: "http://127.0.0.1:1", Bucket: "tiered", AccessKeyID: "id",
			SecretAccessKey: "hunter2",
		}
		change(&o)
		_, err := Open(nil, o)
		wantError(t, err, disk.ErrStoreRejected, text)
		if err != nil && strings.Contains(err.Error(), "hunter2") {
			t.Errorf("the error has the secret: %v", err)
		}
	}
}

func TestReadsShareOneConnection(t *testing.T) {
	server := tests3.Fake(t)
	s := open(t, optionsOf(server))
	err := put(s, make([]byte, 1<<20))
	for _, length := range []int{0, 10, 1 << 19, 1 << 21, 0, 10} {
		err = errors.Join(err, get(s, 7, make([]byte, length)))
	}
	if err != nil || server.Connections() != 1 {
		t.Errorf("%d connections, %v", server.Connections(), err)
	}
}

func TestCancelEndsAReadInTheMiddleOfTheBody(t *testing.T) {
	server := tests3.Fake(t)
	s := open(t, optionsOf(server))
	if err := put(s, make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	stalled := make(chan struct{})
	server.SetFault(tests3.StallBody(func() { close(stalled) }))
	err := await(func(done func(error)) {
		p := make([]byte, 1<<20)
		cancel := s.Get("a/b", 0, p, func(_ int, _ int64, err error) { done(err) })
		<-stalled
		cancel()
	})
	wantError(t, err, disk.ErrCanceled)
}

func TestBytesFromAnotherPositionAreNotReturned(t *testing.T) {
	server := tests3.Fake(t)
	s := open(t, optionsOf(server))
	if err := put(s, []byte("0123456789")); err != nil {
		t.Fatal(err)
	}
	for header, kind := range map[string]error{
		"": disk.ErrStoreRejected, "bytes=1-5": disk.ErrStoreUnavailable,
		"bytes=2-3": disk.ErrStoreUnavailable,
	} {
		server.SetFault(func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
			r.Header.Set("Range", header)
			http.ServeContent(w, r, "", time.Now(), strings.NewReader("0123456789"))
		})
		wantError(t, get(s, 2, make([]byte, 5)), kind)
	}
}

func TestUnknownCertificateIsRejectedUnlessTheCheckIsOff(t *testing.T) {
	fake := tests3.Fake(t)
	server := httptest.NewUnstartedServer(fake)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	o := optionsOf(fake)
	o.Endpoint = server.URL
	wantError(t, open(t, o).Check(t.Context(), ""), disk.ErrStoreRejected, "certificate")
	o.SkipCertificateCheck = true
	if err := open(t, o).Check(t.Context(), ""); err != nil {
		t.Error(err)
	}
}

func TestCheckFindsAStoreThatDropsOrKeepsObjects(t *testing.T) {
	server := tests3.Fake(t)
	s := open(t, optionsOf(server))
	only := func(method string, f tests3.Fault) {
		server.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.Method == method {
				f(w, r, next)
			} else {
				next.ServeHTTP(w, r)
			}
		})
	}
	only("PUT", func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.Header().Set("ETag", "x")
	})
	wantError(t, s.Check(t.Context(), ""), disk.ErrStoreRejected, "does not read back")
	only("DELETE", tests3.Fail(403, "AccessDenied", ""))
	wantError(t, s.Check(t.Context(), "p/"), disk.ErrStoreRejected, `delete "p/lockstep-check`)
}
