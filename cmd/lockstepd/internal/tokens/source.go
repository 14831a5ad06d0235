package tokens

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// Source keeps the token with which a node or a tool authenticates. A token stays in use until it
// expires, whether or not its successor can be fetched. Source is safe for concurrent use.
type Source struct {
	settings  settings
	endpoint  *endpoint
	retries   backoff
	refresher *refresher // nil for a file, which is read at each use

	fetching sync.Mutex // held by the caller of Token that requests a token

	mu        sync.Mutex
	token     string
	expires   time.Time
	refreshAt time.Time
	failure   error // of the latest request
}

// NewSource checks the settings and the files that they name. It sends no request.
func NewSource(values map[string]string) (*Source, error) {
	e, err := newEndpoint(values, tokenURL)
	if err != nil {
		return nil, err
	}
	s := &Source{settings: values, endpoint: e, failure: errors.New("no response yet")}
	if e.file != "" {
		return s, nil
	}
	if s.settings[assertionFile] == "" { // another process may write that file later
		if _, err := assertion(s.settings, time.Now()); err != nil {
			return nil, err
		}
	}
	s.retries = backoff{s.settings.duration(loginBackoff), s.settings.duration(loginMaxBackoff)}
	s.refresher = newRefresher("an OAuth token from "+e.name, s.retries, s.fetch)
	return s, nil
}

// Token is for tools, which refresh nothing in the background. Without a valid token it retries for
// sasl.login.retry.backoff.max.ms, unless the provider has rejected the request.
func (s *Source) Token(ctx context.Context) (string, error) {
	s.fetching.Lock()
	defer s.fetching.Unlock()
	deadline := time.Now().Add(s.retries.limit)
	var wait time.Duration
	for s.isDue() {
		_, err := s.fetch(ctx)
		_, isRejected := errors.AsType[rejection](err)
		wait = s.retries.after(wait)
		if _, missing := s.current(); missing == nil || isRejected || wait > time.Until(deadline) {
			break
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return s.current()
		}
	}
	return s.current()
}

func (s *Source) isDue() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.refresher != nil && !time.Now().Before(s.refreshAt)
}

// current returns the token without waiting for the provider.
func (s *Source) current() (string, error) {
	if s.endpoint.file != "" {
		text, err := readFile(s.endpoint.file)
		_, _ = s.keep(strings.TrimSpace(string(text)), time.Time{}, err) // recorded as s.failure
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.expires) {
		return s.token, nil
	}
	why := s.failure
	if why == nil {
		why = errors.New("the previous token has expired")
		if s.refresher != nil {
			s.refresher.hurry() // timers are paused while a machine is suspended
		}
	}
	// Not wrapped: a Kafka client would take a network error for one of its own connection.
	return "", fmt.Errorf("no OAuth token from %s: %v", s.endpoint.name, why)
}

// fetch requests a token, and returns the time until its refresh.
func (s *Source) fetch(ctx context.Context) (time.Duration, error) {
	return s.keep(requestToken(ctx, s.endpoint, s.settings))
}

// unknownLifetime is assumed for a token that has neither an exp claim nor expires_in.
const unknownLifetime = 5 * time.Minute

// keep records the result of a request. expires is zero if the response has no expires_in. The exp
// claim overrides it, because brokers go by the claim.
func (s *Source) keep(token string, expires time.Time, err error) (time.Duration, error) {
	now := time.Now().Round(0) // by the wall clock, as the claim is
	claims := jwt.MapClaims{}
	if _, _, notJWT := parser.ParseUnverified(token, claims); notJWT == nil {
		if exp, _ := claims.GetExpirationTime(); exp != nil {
			expires = exp.Time
		}
	}
	if expires.IsZero() {
		expires = now.Add(unknownLifetime)
	}
	switch {
	case err != nil:
	case token == "" || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }):
		err = errors.New("the token is empty or has characters that a bearer token cannot have")
	case !expires.After(now):
		err = fmt.Errorf("the token expired at %s", expires.UTC().Format(time.RFC3339))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure = err; err != nil {
		return 0, err
	}
	wait := refreshDelay(s.settings, expires.Sub(now), rand.Float64())
	s.token, s.expires, s.refreshAt = token, expires, now.Add(wait)
	return wait, nil
}

const (
	// minRemaining leaves connections the time to re-authenticate before their sessions expire.
	minRemaining = 10 * time.Second
	minRefresh   = 250 * time.Millisecond
)

// refreshDelay applies the sasl.login.refresh.* keys (KIP-255) to a token's remaining lifetime.
// random is in [0, 1).
func refreshDelay(s settings, lifetime time.Duration, random float64) time.Duration {
	share := min(s.fraction(refreshFactor)+random*s.fraction(refreshJitter), 1)
	delay := time.Duration(share*lifetime.Seconds()*1000) * time.Millisecond
	minPeriod, buffer := s.duration(refreshMinPeriod), s.duration(refreshBuffer)
	if minPeriod+buffer <= lifetime {
		delay = min(max(delay, minPeriod), lifetime-buffer)
	}
	return max(min(delay, max(lifetime-minRemaining, lifetime/2)), minRefresh)
}
