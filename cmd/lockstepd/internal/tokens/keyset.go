package tokens

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/lockstep/lockstep/core/auth"
)

// keySet has the keys of one JWKS. Each successful fetch replaces them all, and a failed one keeps
// them.
type keySet struct {
	endpoint  *endpoint
	refresher *refresher
	interval  time.Duration
	patience  time.Duration // how long a token with an unknown key waits for a fetch

	mu      sync.Mutex
	keys    []key
	failure error         // of the latest fetch
	begun   int           // number of the latest fetch
	fetched int           // number of the fetch that returned keys
	changed chan struct{} // closed and replaced by each successful fetch
}

const (
	filePoll = time.Second
	// keyPatience is below the 10 s for which other nodes wait for a SaslAuthenticate response.
	keyPatience = 5 * time.Second
)

func newKeySet(s settings) (*keySet, error) {
	e, err := newEndpoint(s, jwksURL)
	if err != nil {
		return nil, err
	}
	set := &keySet{endpoint: e, interval: s.duration(jwksRefresh), patience: keyPatience}
	set.changed = make(chan struct{})
	if e.file != "" {
		set.interval = min(set.interval, filePoll)
	}
	retries := backoff{s.duration(jwksBackoff), s.duration(jwksMaxBackoff)}
	set.refresher = newRefresher("the JWKS from "+e.name, retries, set.fetch)
	return set, nil
}

func (s *keySet) fetch(ctx context.Context) (time.Duration, error) {
	s.mu.Lock()
	s.begun++
	s.mu.Unlock()
	text, err := s.endpoint.get(ctx)
	var keys []key
	if err == nil {
		keys, err = parseKeys(text)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure = err; err == nil {
		s.keys, s.fetched = keys, s.begun
		close(s.changed)
		s.changed = make(chan struct{})
	}
	return s.interval, err
}

var errUnknownKey = errors.New("no key of the JWKS matches the token")

// verify returns the claims of a token with a valid signature. It reports an unknown key only after
// a fetch that began after the token came: the provider may have rotated its keys a moment ago.
func (s *keySet) verify(token string) ([]byte, error) {
	s.mu.Lock()
	keys, changed, arrival := s.keys, s.changed, s.begun
	s.mu.Unlock()
	claims, err := verifySignature(token, keys)
	if !errors.Is(err, errUnknownKey) {
		return claims, err
	}
	s.refresher.hurry()
	for timeout := time.After(s.patience); ; {
		select {
		case <-changed:
		case <-timeout:
			return nil, s.unavailable()
		}
		s.mu.Lock()
		isFresh := s.fetched > arrival
		keys, changed = s.keys, s.changed
		s.mu.Unlock()
		claims, err = verifySignature(token, keys)
		if !errors.Is(err, errUnknownKey) {
			return claims, err
		}
		if isFresh {
			return nil, fmt.Errorf("%w: %s has %d usable keys", err, s.endpoint.name, len(keys))
		}
	}
}

func (s *keySet) unavailable() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	why := s.failure
	if why == nil {
		why = fmt.Errorf("no response within %v", s.patience)
	}
	return fmt.Errorf("%w: %s: %w", auth.ErrKeysUnavailable, s.endpoint.name, why)
}

// algorithms leaves out "none", and HMAC, for which a public key would serve as the secret.
var algorithms = []string{
	"RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA",
}

var parser = jwt.NewParser(
	jwt.WithValidMethods(algorithms), jwt.WithoutClaimsValidation(), jwt.WithPaddingAllowed())

// verifySignature tries each key with the token's kid, or all keys if the token has none. Its
// errors are fixed texts, because those of the parser quote parts of the token.
func verifySignature(token string, keys []key) (claims []byte, err error) {
	var id string
	failure := errors.New("the token is not a JWT signed with RSA, ECDSA or EdDSA")
	_, err = parser.Parse(token, func(t *jwt.Token) (any, error) {
		var isString bool
		if id, isString = t.Header["kid"].(string); !isString && t.Header["kid"] != nil {
			return nil, failure
		}
		if _, ok := t.Header["crit"]; ok { // RFC 7515, section 4.1.11
			failure = errors.New("the token's crit header names an unsupported extension")
			return nil, failure
		}
		var candidates jwt.VerificationKeySet
		for _, k := range keys {
			if id == "" || k.id == id {
				candidates.Keys = append(candidates.Keys, k.public)
			}
		}
		failure = errUnknownKey
		if id != "" && len(candidates.Keys) > 0 {
			failure = errors.New("the token's signature is invalid")
		}
		return candidates, nil
	})
	if err != nil {
		return nil, failure
	}
	return parser.DecodeSegment(strings.Split(token, ".")[1])
}
