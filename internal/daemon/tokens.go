package daemon

import (
	"time"

	"github.com/lockstep/lockstep/internal/tokens"
	"github.com/lockstep/lockstep/scheduler"
)

// tokenVerifier implements env.TokenVerifier: it may wait for the network, so each token has a goroutine.
type tokenVerifier struct {
	keys *tokens.Verifier
	loop scheduler.Poster
}

func (v *tokenVerifier) Verify(url string, refresh time.Duration, token string, done func([]byte, error)) {
	go func() {
		claims, err := v.keys.Verify(url, refresh, token)
		v.loop.Post(func() { done(claims, err) })
	}()
}
