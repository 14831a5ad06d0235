// Package testprovider is an OAuth provider on loopback for tests. It can be slow, down, and
// rotate its keys.
package testprovider

import (
	"crypto/ed25519"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/lockstep/lockstep/internal/testkit/testcerts"
)

// The claims of the provider's tokens, and the credentials of its one client.
const (
	Issuer   = "provider"
	Audience = "kafka"
	Client   = "client"
	Secret   = "s3cret+/=%"
)

// Provider serves a JWKS at /keys and tokens at /token.
type Provider struct {
	URL string

	mu       sync.Mutex
	keys     map[string]ed25519.PrivateKey // also the withdrawn ones
	offered  []string                      // ids in the JWKS; the last one signs
	lifetime time.Duration
	status   int           // of each response; 0: normal service
	stalled  chan struct{} // requests wait until it is closed; nil: they do not
	requests map[string]int
}

// New starts a provider with the key "first". If ca is not nil, it serves https with a certificate
// of that CA.
func New(t testing.TB, ca *testcerts.Authority) *Provider {
	p := &Provider{
		keys: map[string]ed25519.PrivateKey{}, lifetime: time.Hour, requests: map[string]int{},
	}
	p.Offer("first")
	server := httptest.NewUnstartedServer(http.HandlerFunc(p.serve))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	if ca == nil {
		server.Start()
	} else {
		own := ca.Issue("provider")
		certificate := tls.Certificate{Certificate: [][]byte{own.Cert.Raw}, PrivateKey: own.Key}
		server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
		server.StartTLS()
	}
	t.Cleanup(server.Close)
	p.URL = server.URL
	return p
}

// Offer replaces the JWKS with the keys of these ids.
func (p *Provider) Offer(ids ...string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.offered = ids
}

// SetLifetime sets the lifetime of new tokens.
func (p *Provider) SetLifetime(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lifetime = d
}

// Fail has each request return an HTTP status; 0 ends that.
func (p *Provider) Fail(status int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.status = status
}

// Stall has requests wait until resume is called.
func (p *Provider) Stall() (resume func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	stalled := make(chan struct{})
	p.stalled = stalled
	return func() { close(stalled) }
}

// Requests returns how many requests have arrived for a path.
func (p *Provider) Requests(path string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.requests[path]
}

// Token returns a token of Client that the key of an id has signed.
func (p *Provider) Token(id string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sign(id)
}

func (p *Provider) key(id string) ed25519.PrivateKey {
	if p.keys[id] == nil {
		_, p.keys[id], _ = ed25519.GenerateKey(nil) // never fails
	}
	return p.keys[id]
}

func (p *Provider) sign(id string) string {
	now := time.Now()
	token := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
		"sub": Client, "iss": Issuer, "aud": Audience, "jti": fmt.Sprint(p.requests["/token"]),
		"iat": now.Unix(), "exp": now.Add(p.lifetime).Unix(),
	})
	token.Header["kid"] = id
	signed, _ := token.SignedString(p.key(id)) // the key fits the method
	return signed
}

func (p *Provider) serve(w http.ResponseWriter, r *http.Request) {
	_ = r.ParseForm() // the server notices a closed connection only after the body
	p.mu.Lock()
	p.requests[r.URL.Path]++
	stalled := p.stalled
	p.mu.Unlock()
	if stalled != nil {
		select {
		case <-stalled:
		case <-r.Context().Done():
			return
		}
	}
	status, body := p.respond(r)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client may have left
}

func (p *Provider) respond(r *http.Request) (status int, body map[string]any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	client, secret, _ := r.BasicAuth()
	switch {
	case p.status != 0:
		return p.status, map[string]any{"error": "temporarily_unavailable"}
	case r.URL.Path == "/keys":
		keys := []map[string]string{}
		for _, id := range p.offered {
			x := base64.RawURLEncoding.EncodeToString(p.key(id).Public().(ed25519.PublicKey))
			keys = append(keys, map[string]string{"kid": id, "kty": "OKP", "crv": "Ed25519", "x": x})
		}
		return http.StatusOK, map[string]any{"keys": keys}
	case client != Client || secret != Secret || r.FormValue("grant_type") != "client_credentials":
		return http.StatusUnauthorized, map[string]any{
			"error": "invalid_client", "error_description": "wrong secret " + secret,
		}
	}
	return http.StatusOK, map[string]any{"access_token": p.sign(p.offered[len(p.offered)-1])}
}
