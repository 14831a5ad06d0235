// Package s3store is the object store in a bucket of Amazon S3 or a compatible server.
//
// It uses minio-go without that library's retries: the core owns timeouts and retries. Only the
// daemon may import this package.
package s3store

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/internal/blocking"
	"github.com/lockstep/lockstep/scheduler"
)

// These bound the requests in flight. Each has a connection of its own.
const (
	maxWriters = 16
	maxReaders = 48
)

// MaxDescriptors is how many connections a Store has to its endpoint at most.
const MaxDescriptors = maxWriters + maxReaders

// Options say where the objects are, and how the store authenticates.
type Options struct {
	Bucket string
	// Region defaults to AWS_REGION, then to AWS_DEFAULT_REGION, then to what the server reports.
	Region string
	// Endpoint is an http or https URL without a path. Empty means Amazon S3.
	Endpoint string
	// PathStyle puts the bucket into the URL's path instead of its host. If it is nil, only the
	// endpoints of the large clouds have the bucket in the host.
	PathStyle *bool
	// Without AccessKeyID and SecretAccessKey, the store looks for credentials as AWS's tools do.
	AccessKeyID, SecretAccessKey string
	SessionToken                 string // of temporary keys
	// StorageClass is that of new objects, such as STANDARD_IA. Empty means the bucket's default.
	StorageClass string
	// SkipCertificateCheck accepts any certificate of the endpoint. Otherwise the system's CAs
	// apply; on Linux, SSL_CERT_FILE and SSL_CERT_DIR replace them.
	SkipCertificateCheck bool
}

// Store implements disk.Store. The file of a Put's Region must be of disk/osdisk.
type Store struct {
	*blocking.Store
	transport *http.Transport
}

// Open returns the store in a bucket. It sends no request, and fails only for malformed options.
func Open(poster scheduler.Poster, o Options) (*Store, error) {
	transport := newTransport(o.SkipCertificateCheck)
	b, err := newBucket(o, transport)
	if err != nil {
		return nil, fmt.Errorf("%v: %w", err, disk.ErrStoreRejected)
	}
	name := fmt.Sprintf("bucket %s at %s", o.Bucket, b.client.EndpointURL())
	limits := blocking.Options{Name: name, Writers: maxWriters, Readers: maxReaders}
	return &Store{Store: blocking.New(poster, b, limits), transport: transport}, nil
}

// Close cancels all calls and closes the connections.
func (s *Store) Close() {
	s.Store.Close()
	s.transport.CloseIdleConnections()
}

func newBucket(o Options, transport *http.Transport) (*bucket, error) {
	if err := s3utils.CheckValidBucketName(o.Bucket); err != nil {
		return nil, fmt.Errorf("invalid bucket name %q: %v", o.Bucket, err)
	}
	o.Region = cmp.Or(o.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	endpoint, err := parseEndpoint(cmp.Or(o.Endpoint, "https://s3.amazonaws.com"))
	if err != nil {
		return nil, err
	}
	creds, err := newCredentials(o)
	if err != nil {
		return nil, err
	}
	client, err := minio.NewCore(endpoint.Host, &minio.Options{
		Creds:        creds,
		Secure:       endpoint.Scheme == "https",
		Transport:    expectContinue{transport},
		Region:       o.Region,
		BucketLookup: lookupOf(o.PathStyle),
		MaxRetries:   1, // attempts
	})
	if err != nil {
		return nil, fmt.Errorf("invalid endpoint %s: %v", endpoint, err)
	}
	client.SetS3EnableDualstack(false) // as in AWS's SDKs, for which firewalls are set up
	hashing := make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/4))
	return &bucket{client: client, options: o, hashing: hashing}, nil
}

// parseEndpoint does not quote a text that may contain a password.
func parseEndpoint(text string) (*url.URL, error) {
	if strings.ContainsAny(text, "@?#") {
		return nil, errors.New("invalid endpoint: the URL must have no user, password or query")
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" {
		return nil, fmt.Errorf("invalid endpoint %q: expected an http:// or https:// URL", text)
	}
	if u.Path != "" && u.Path != "/" {
		return nil, fmt.Errorf("invalid endpoint %q: the URL must have no path or bucket", text)
	}
	return u, nil
}

func lookupOf(pathStyle *bool) minio.BucketLookupType {
	switch {
	case pathStyle == nil:
		return minio.BucketLookupAuto
	case *pathStyle:
		return minio.BucketLookupPath
	}
	return minio.BucketLookupDNS
}

// newTransport uses HTTP/1.1, so that parallel reads get a connection each.
func newTransport(skipCertificateCheck bool) *http.Transport {
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment,
		// A dial outlives its canceled request, so it needs timeouts of its own.
		DialContext:           (&net.Dialer{Timeout: 30 * time.Second}).DialContext,
		TLSHandshakeTimeout:   30 * time.Second,
		TLSClientConfig:       &tls.Config{InsecureSkipVerify: skipCertificateCheck},
		MaxConnsPerHost:       MaxDescriptors,
		MaxIdleConnsPerHost:   MaxDescriptors,
		IdleConnTimeout:       15 * time.Second, // Amazon closes idle connections after about 20 s
		ExpectContinueTimeout: time.Second,
		DisableCompression:    true,
	}
}

// expectContinue makes a large upload wait for the server's consent. A server that rejects an
// upload closes the connection, and the client would see a broken pipe instead of the cause.
type expectContinue struct{ next http.RoundTripper }

func (e expectContinue) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.ContentLength > 128<<10 {
		r = r.Clone(r.Context())
		r.Header.Set("Expect", "100-continue")
	}
	return e.next.RoundTrip(r)
}
