package cluster

import (
	"encoding/base64"
	"errors"
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler/virtual"
)

// What brokers expect of an OAUTHBEARER token. The simulator has no cryptography for it: a token
// is its claims in base64, a dot, and the word OAuthSignature.
const (
	OAuthIssuer    = "issuer"
	OAuthAudience  = "kafka"
	OAuthSignature = "signed"
	OAuthSkew      = 30 * time.Second // the default of sasl.oauthbearer.clock.skew.seconds
)

// oauthVerifier implements env.TokenVerifier. It runs on the node's loop.
type oauthVerifier struct{ loop *virtual.Node }

// Verify implements env.TokenVerifier.
func (v oauthVerifier) Verify(_ string, _ time.Duration, token string, done func([]byte, error)) {
	encoded, signature, _ := strings.Cut(token, ".")
	claims, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || signature != OAuthSignature {
		claims, err = nil, errors.New("sim: the token's signature is invalid")
	}
	v.loop.After(time.Millisecond, func() { done(claims, err) })
}
