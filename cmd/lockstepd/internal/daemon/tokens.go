package daemon

import (
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/tokens"
	"github.com/lockstep/lockstep/scheduler"
)

// tokenVerifier implements env.TokenVerifier: it may wait for the network, so each token has a goroutine.
type tokenVerifier struct {
	keys *tokens.Node
	loop scheduler.Poster
}

func (v *tokenVerifier) Verify(url string, refresh time.Duration, token string, done func([]byte, error)) {
	go func() {
		claims, err := v.keys.Verify(url, refresh, token)
		v.loop.Post(func() { done(claims, err) })
	}()
}

// logOAuth writes what the background refresh of OAuth keys and tokens reports.
func (n *node) logOAuth(isWarning bool, text string) {
	at := levelInfo
	if isWarning {
		at = levelWarn
	}
	n.say(at, text)
}
