package clientconfig

import (
	"context"
	"fmt"
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/tokens"
	"github.com/lockstep/lockstep/core/config"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
)

// oauthMechanism authenticates with tokens from sasl.oauthbearer.token.endpoint.url. All
// connections share one token.
func oauthMechanism(values map[string]string) (sasl.Mechanism, error) {
	settings, err := config.ClientOAuthSettings(values)
	if err != nil {
		return nil, err
	}
	source, err := tokens.NewSource(settings)
	if err != nil {
		return nil, err
	}
	extensions := map[string]string{} // KIP-342
	for option, value := range settings {
		if name, ok := strings.CutPrefix(option, "extension_"); ok {
			extensions[name] = value
		}
	}
	return oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := source.Token(ctx)
		if err != nil {
			// The source has retried already. Tools treat this code as fatal.
			return oauth.Auth{}, fmt.Errorf("%w: %w", err, kerr.SaslAuthenticationFailed)
		}
		return oauth.Auth{Token: token, Extensions: extensions}, nil
	}), nil
}
