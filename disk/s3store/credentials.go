package s3store

import (
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// roleTimeout bounds a request for a role's credentials, which all calls wait for.
const roleTimeout = 5 * time.Second

var errNoCredentials = errors.New("no access key is configured, and no credentials were found")

func newCredentials(o Options) (*credentials.Credentials, error) {
	switch id, secret := o.AccessKeyID, o.SecretAccessKey; {
	case id != "" && secret != "":
		return credentials.NewStaticV4(id, secret, o.SessionToken), nil
	case id != "" || secret != "":
		return nil, errors.New("the access key id and the secret access key must be set together")
	}
	return credentials.New(&chain{sources: defaultSources(os.Getenv, o.Region)}), nil
}

// source is a place where credentials may be.
type source struct {
	name string
	credentials.Provider
}

// defaultSources are the places where AWS's tools look, in their order.
func defaultSources(getenv func(string) string, region string) []source {
	sources := []source{
		{"environment", &credentials.EnvAWS{}},
		{"shared credentials file", &credentials.FileAWSCredentials{}},
	}
	role := &credentials.IAM{Region: region, Client: &http.Client{
		Timeout:   roleTimeout,
		Transport: &http.Transport{Proxy: proxyUnlessLinkLocal, DisableKeepAlives: true},
	}}
	switch {
	case getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
		return append(sources, source{"web identity", role})
	case getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "",
		getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != "":
		return append(sources, source{"container role", role})
	case strings.EqualFold(getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return sources
	}
	return append(sources, source{"instance role", role})
}

// proxyUnlessLinkLocal keeps requests to a metadata service away from a proxy, which would reach
// that of another machine.
func proxyUnlessLinkLocal(r *http.Request) (*url.URL, error) {
	if ip, err := netip.ParseAddr(r.URL.Hostname()); err == nil && ip.IsLinkLocalUnicast() {
		return nil, nil
	}
	return http.ProxyFromEnvironment(r)
}

// chain returns the credentials of the first source that has some. If none has, it reports why;
// minio-go's own chain would continue anonymously.
type chain struct {
	sources []source
	current credentials.Provider // nil: none
}

func (c *chain) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	c.current = nil
	var reasons []string
	for _, s := range c.sources {
		value, err := s.RetrieveWithCredContext(cc)
		if err == nil && value.AccessKeyID != "" && value.SecretAccessKey != "" {
			c.current = s.Provider
			return value, nil
		}
		reasons = append(reasons, s.name+": "+reasonOf(s, err))
	}
	return credentials.Value{}, fmt.Errorf("%w (%s)", errNoCredentials, strings.Join(reasons, "; "))
}

// reasonOf hides the errors of the credentials file: its parser quotes lines, which hold secrets.
func reasonOf(s source, err error) string {
	_, isFile := s.Provider.(*credentials.FileAWSCredentials)
	switch {
	case err == nil, isFile && errors.Is(err, os.ErrNotExist):
		return "none"
	case isFile:
		return "no usable profile"
	}
	return err.Error()
}

func (c *chain) Retrieve() (credentials.Value, error) { return c.RetrieveWithCredContext(nil) }

func (c *chain) IsExpired() bool { return c.current == nil || c.current.IsExpired() }
