package main

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/testkit/tests3"
	"software.sslmate.com/src/go-pkcs12"
)

// nodeWithStore is the file of a single node with tiered storage.
func nodeWithStore(logDir string) string {
	return "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\n" +
		"remote.log.storage.system.enable=true\nlog.dirs=" + logDir + "\n"
}

func nodeWithBucket(t *testing.T, s *tests3.Server) string {
	return nodeWithStore(t.TempDir()) + fmt.Sprintf(`remote.log.storage.manager.class.name=%s
rsm.config.storage.backend.class=%s
rsm.config.storage.s3.endpoint.url=%s
rsm.config.storage.s3.region=%s
rsm.config.storage.s3.bucket.name=%s
rsm.config.storage.aws.access.key.id=%s
rsm.config.storage.aws.secret.access.key=%s
`, config.AivenStorageManager, config.AivenS3Backend, s.Endpoint, s.Region, s.Bucket,
		s.AccessKeyID, s.SecretAccessKey)
}

func denying(method string) tests3.Fault {
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == method {
			tests3.Fail(http.StatusForbidden, "AccessDenied", "Access Denied")(w, r, next)
		} else {
			next.ServeHTTP(w, r)
		}
	}
}

func TestCheckNamesWhatIsWrongWithTheBucket(t *testing.T) {
	s := tests3.Fake(t)
	t.Setenv("STORE_SECRET", s.SecretAccessKey)
	const (
		s3, aws = "rsm.config.storage.s3.", "rsm.config.storage.aws."
		fromEnv = "config.providers=env\nconfig.providers.env.class=" +
			"org.apache.kafka.common.config.provider.EnvVarConfigProvider\n" +
			aws + "secret.access.key=${env:STORE_SECRET}"
	)
	closed := fmt.Sprintf("127.0.0.1:%d", freePorts(t, 1)[0])
	for _, test := range []struct {
		set         string
		fault       tests3.Fault
		state, says string
	}{
		{"", nil, storeWorks, ""},
		{fromEnv, nil, storeWorks, ""},
		{s3 + "bucket.name=absent", nil, storeRejects, "NoSuchBucket"},
		{s3 + "region=eu-west-1", nil, storeRejects, "region"},
		{aws + "access.key.id=other", nil, storeRejects, "access key"},
		{aws + "secret.access.key=wrong-secret-key", nil, storeRejects, "secret access key"},
		{s3 + "endpoint.url=http://" + closed, nil, storeUnavailable, closed},
		{"", denying(http.MethodPut), storeRejects, "PutObject"},
		{"", denying(http.MethodDelete), storeRejects, "DeleteObject"},
		{"remote.log.storage.request.timeout.ms=50", tests3.Hang, storeUnavailable, "no response within 50ms"},
	} {
		s.SetFault(test.fault)
		f, _ := checked(t, nodeWithBucket(t, s)+test.set)
		if !f.Starts || f.Store == nil || f.Store.State != test.state ||
			!strings.Contains(strings.Join(f.Errors, "\n"), test.says) {
			t.Errorf("%s: want %s, %q:\n%s", test.set, test.state, test.says, f.text())
		}
		if strings.Contains(f.text(), "-secret-key") {
			t.Errorf("the report has a secret:\n%s", f.text())
		}
	}
}

func TestCheckReportsVersioningAndOutlastsOne503(t *testing.T) {
	t.Parallel()
	s := tests3.Fake(t)
	for _, test := range []struct {
		status, versionID string // without a status, the request for it is denied
		want              bool
	}{{"Enabled", "", true}, {"Suspended", "1", false}, {"", "1", true}, {"", "null", false}} {
		throttled := s.Requests() + 2
		s.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			switch {
			case s.Requests() == throttled:
				tests3.Fail(503, "SlowDown", "")(w, r, next)
			case !r.URL.Query().Has("versioning"):
				w.Header().Set("X-Amz-Version-Id", test.versionID)
				next.ServeHTTP(w, r)
			case test.status == "":
				denying(http.MethodGet)(w, r, next)
			default:
				fmt.Fprintf(w, "<VersioningConfiguration><Status>%s</Status></VersioningConfiguration>",
					test.status)
			}
		})
		f, _ := checked(t, nodeWithBucket(t, s))
		if f.Store.fails() || strings.Contains(f.text(), "noncurrent") != test.want {
			t.Errorf("%+v:\n%s", test, f.text())
		}
	}
}

func TestCheckRejectsAStorageClassThatCannotBeRead(t *testing.T) {
	node := nodeWithBucket(t, tests3.Fake(t))
	for class, starts := range map[string]bool{
		"GLACIER": false, "deep_archive": false, "GLACIER_IR": true,
	} {
		setting := "rsm.config.storage.s3.storage.class=" + class
		f, _ := checked(t, node+setting)
		if f.Starts != starts || !starts && !strings.Contains(f.text(), setting) {
			t.Errorf("%s:\n%s", class, f.text())
		}
	}
}

func TestCheckTrustsTheBucketThroughJavasTruststore(t *testing.T) {
	s := tests3.Fake(t)
	server := httptest.NewTLSServer(s)
	defer server.Close()
	s.Endpoint = server.URL
	content, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{server.Certificate()}, "right")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "trust.p12")
	write(t, file, string(content))
	const password = "-Djavax.net.ssl.trustStorePassword"
	for options, says := range map[string]string{
		file + " " + password + "=right": "wrote, read and deleted",
		file + " " + password + "=wrong": password,
		file:                             password,
		file + ".absent":                 "AWS_CA_BUNDLE",
	} {
		t.Setenv("KAFKA_OPTS", "-Djavax.net.ssl.trustStore="+options)
		if f, _ := checked(t, nodeWithBucket(t, s)); !strings.Contains(f.text(), says) {
			t.Errorf("%s: want %q:\n%s", options, says, f.text())
		}
	}
}

func TestNodeIsHealthyWhileItsBucketRejectsIt(t *testing.T) {
	t.Parallel()
	p := newProc(t, "node", "--config", "server.properties")
	write(t, filepath.Join(p.dir, "server.properties"), nodeWithBucket(t, tests3.Fake(t))+
		"rsm.config.storage.aws.secret.access.key=wrong-secret-key\nhttp.listeners=127.0.0.1:0\n")
	p.start()
	p.awaitReady()
	p.awaitLog("secret access key")
	for _, path := range []string{"/livez", "/readyz"} {
		eventually(t, path, func() bool { code, _ := get(t, httpOf(p)+path); return code == http.StatusOK })
	}
	if code := p.terminate(); code != exitOK || strings.Contains(p.logged(), "-secret-key") {
		t.Errorf("exit code %d, or the log has a secret", code)
	}
}

func TestStoreDirectoryIsCreatedOnlyBeforeItWasInUse(t *testing.T) {
	t.Parallel()
	p := newProc(t, "node", "--config", "server.properties")
	text, store := nodeWithStore(p.data()), filepath.Join(p.data(), config.DefaultStoreDir)
	write(t, filepath.Join(p.dir, "server.properties"), text)
	expect := func(state string, exists bool) {
		t.Helper()
		f, _ := checked(t, text)
		if !f.Starts || f.Store.State != state || isMissing(store) == exists {
			t.Fatalf("want %s, and a directory: %v\n%s", state, exists, f.text())
		}
	}
	expect(storeNew, false)
	p.start()
	p.awaitReady()
	p.terminate()
	expect(storeWorks, true)

	if err := os.Remove(store); err != nil { // fails if the check has left a file
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(p.data(), config.RemoteLogMetadata+"-0"), 0o755); err != nil {
		t.Fatal(err)
	}
	expect(storeRejects, false)
	p.start()
	p.awaitReady()
	p.awaitLog("cannot use the object store: directory " + store)
}

func TestNodesOfDevShareAStore(t *testing.T) {
	o := &options{dev: 3, port: firstPort, set: []string{
		"remote.log.storage.system.enable=true", "log.dirs=data",
	}}
	configs, err := o.configs(func(string) {})
	if err != nil || len(configs) != 3 {
		t.Fatal(configs, err)
	}
	for _, c := range configs {
		if dir := c.ObjectStore().Dir; dir != filepath.Join("data", config.DefaultStoreDir) {
			t.Errorf("node %d uses %q", c.NodeID, dir)
		}
	}
}
