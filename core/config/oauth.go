package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/auth"
)

const (
	tokenURL         = "sasl.oauthbearer.jwks.endpoint.url"
	tokenRefresh     = "sasl.oauthbearer.jwks.endpoint.refresh.ms"
	tokenAudience    = "sasl.oauthbearer.expected.audience"
	tokenAnyAudience = "sasl.oauthbearer.allow.unverified.audience"
	tokenIssuer      = "sasl.oauthbearer.expected.issuer"
	tokenAnyIssuer   = "sasl.oauthbearer.allow.unverified.issuer"
	tokenSkew        = "sasl.oauthbearer.clock.skew.seconds"
	tokenUserClaim   = "sasl.oauthbearer.sub.claim.name"
	tokenValidator   = "sasl.oauthbearer.jwt.validator.class"

	tokenEndpoint  = "sasl.oauthbearer.token.endpoint.url"
	tokenClient    = "sasl.oauthbearer.client.credentials.client.id"
	tokenSecret    = "sasl.oauthbearer.client.credentials.client.secret"
	tokenScope     = "sasl.oauthbearer.scope"
	tokenRetriever = "sasl.oauthbearer.jwt.retriever.class"

	assertionFile = "sasl.oauthbearer.assertion.file"
	assertionKey  = "sasl.oauthbearer.assertion.private.key.file"
)

// tokenKeys are the keys of OAUTHBEARER. A listener may override each.
var tokenKeys = []string{
	tokenURL, tokenRefresh, tokenAudience, tokenAnyAudience, tokenIssuer, tokenAnyIssuer,
	tokenSkew, tokenUserClaim, tokenValidator,
	tokenEndpoint, tokenClient, tokenSecret, tokenScope, tokenRetriever,
	assertionFile, assertionKey,
	"sasl.login.connect.timeout.ms", "sasl.login.read.timeout.ms",
	"sasl.login.refresh.buffer.seconds", "sasl.login.refresh.min.period.seconds",
	"sasl.login.refresh.window.factor", "sasl.login.refresh.window.jitter",
	"sasl.login.retry.backoff.max.ms", "sasl.login.retry.backoff.ms",
	"sasl.oauthbearer.assertion.algorithm", "sasl.oauthbearer.assertion.claim.aud",
	"sasl.oauthbearer.assertion.claim.exp.seconds", "sasl.oauthbearer.assertion.claim.iss",
	"sasl.oauthbearer.assertion.claim.jti.include", "sasl.oauthbearer.assertion.claim.nbf.seconds",
	"sasl.oauthbearer.assertion.claim.sub", "sasl.oauthbearer.assertion.private.key.passphrase",
	"sasl.oauthbearer.assertion.template.file", "sasl.oauthbearer.header.urlencode",
	"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
	"sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
}

// oauthPackage is the Java package of Kafka's OAuth classes.
const oauthPackage = "org.apache.kafka.common.security.oauthbearer."

// OAuthSettings returns all sasl.oauthbearer.* and sasl.login.* keys of a listener with their
// values, and the ssl.* and extension_* options of its OAuthBearerLoginModule (KIP-768).
func (c *Config) OAuthSettings(listener string) map[string]string {
	options, _ := c.loginOptions(listener, auth.OAuthBearer) // checkSecurity has seen the error
	return oauthSettings(options, func(key string) string {
		return c.mechanismValue(listener, auth.OAuthBearer, key)
	})
}

// ClientOAuthSettings is OAuthSettings for the properties of a client. It returns an error if the
// client could not request a token with them.
func ClientOAuthSettings(values map[string]string) (map[string]string, error) {
	options, err := jaasOptions(values[saslJaasConfig], auth.OAuthBearer)
	if err != nil && !errors.Is(err, errNoLoginModule) {
		return nil, fmt.Errorf("%s: %w", saslJaasConfig, err)
	}
	for _, key := range tokenKeys {
		if values[key] == "" {
			continue
		}
		if err := FindBroker(key).Check(values[key]); err != nil {
			return nil, err
		}
	}
	settings := oauthSettings(options, func(key string) string {
		return cmp.Or(values[key], FindBroker(key).Default)
	})
	err = checkOAuthClass(settings, tokenValidator, "DefaultJwtValidator", "ClientJwtValidator")
	return settings, cmp.Or(err, checkTokenRequest(settings))
}

func oauthSettings(options map[string]string, value func(key string) string) map[string]string {
	settings := make(map[string]string, len(tokenKeys))
	for _, key := range tokenKeys {
		settings[key] = value(key)
	}
	// Before Kafka 4.1 these three were options of the login module. A key overrides its option.
	for _, pair := range [][2]string{
		{tokenClient, "clientId"}, {tokenSecret, "clientSecret"}, {tokenScope, "scope"},
	} {
		settings[pair[0]] = cmp.Or(settings[pair[0]], strings.TrimSpace(options[pair[1]]))
	}
	for name, v := range options { // order: another map
		if strings.HasPrefix(name, "ssl.") || strings.HasPrefix(name, "extension_") {
			settings[name] = strings.TrimSpace(v)
		}
	}
	return settings
}

// readTokens reads which tokens a listener accepts. As in Kafka, the audience and the issuer are
// required unless the configuration opts out.
func (c *Config) readTokens(listener string) (*Tokens, error) {
	s := c.OAuthSettings(listener)
	number := func(key string, unit time.Duration) time.Duration {
		n, _ := strconv.ParseInt(s[key], 10, 64) // checked
		return Duration(n, unit)
	}
	t := &Tokens{URL: s[tokenURL], Refresh: number(tokenRefresh, time.Millisecond)}
	t.Rules = auth.TokenRules{
		Audience: SplitList(s[tokenAudience]), Issuer: s[tokenIssuer],
		UserClaim: s[tokenUserClaim], Skew: number(tokenSkew, time.Second),
	}
	err := checkOAuthClass(s, tokenValidator, "DefaultJwtValidator", "BrokerJwtValidator")
	switch {
	case err != nil:
	case !slices.Contains(urlSchemes, schemeOf(t.URL)):
		err = fmt.Errorf("%s must be the file:, http: or https: URL of a JWKS; OAUTHBEARER does "+
			"not accept unsigned tokens", tokenURL)
	case t.Rules.Audience == nil && !isTrue(s[tokenAnyAudience]):
		err = fmt.Errorf("%s is not set, so tokens for other services would be accepted; "+
			"%s=true allows that", tokenAudience, tokenAnyAudience)
	case t.Rules.Issuer == "" && !isTrue(s[tokenAnyIssuer]):
		err = fmt.Errorf("%s is not set, so tokens of any issuer would be accepted; "+
			"%s=true allows that", tokenIssuer, tokenAnyIssuer)
	}
	if err != nil {
		return nil, fmt.Errorf("listener %s: %w", listener, err)
	}
	return t, nil
}

// readTokenRequest reads how this node gets the token that it sends to other nodes' listener.
func (c *Config) readTokenRequest(listener string, r *auth.TokenRequest) error {
	if err := c.checkLoginModules(listener, []string{auth.OAuthBearer}); err != nil {
		return err
	}
	s := c.OAuthSettings(listener)
	*r = auth.TokenRequest{
		URL: s[tokenEndpoint], Client: s[tokenClient], Secret: s[tokenSecret], Scope: s[tokenScope],
		Listener: listener,
	}
	if err := checkTokenRequest(s); err != nil {
		return fmt.Errorf("listener %s: %w", listener, err)
	}
	return nil
}

func checkTokenRequest(s map[string]string) error {
	err := checkOAuthClass(s, tokenRetriever, "DefaultJwtRetriever",
		"ClientCredentialsJwtRetriever", "JwtBearerJwtRetriever", "FileJwtRetriever")
	scheme, class := schemeOf(s[tokenEndpoint]), strings.TrimPrefix(s[tokenRetriever], oauthPackage)
	hasAssertion := s[assertionFile] != "" || s[assertionKey] != ""
	switch {
	case err != nil:
		return err
	case !slices.Contains(urlSchemes, scheme):
		return fmt.Errorf("%s must be a file:, http: or https: URL: authenticating with "+
			"OAUTHBEARER needs a token, and unsigned tokens are not supported", tokenEndpoint)
	case class != "" && class != "DefaultJwtRetriever" &&
		(class == "FileJwtRetriever") != (scheme == "file"):
		return fmt.Errorf("%s: %s cannot use the %s: URL of %s",
			tokenRetriever, class, scheme, tokenEndpoint)
	case scheme == "file" || hasAssertion:
		return nil
	case class == "JwtBearerJwtRetriever":
		return fmt.Errorf("%s: %s needs %s or %s", tokenRetriever, class, assertionFile, assertionKey)
	case s[tokenClient] == "" || s[tokenSecret] == "":
		return fmt.Errorf("the token endpoint needs credentials: set %s and %s, or %s, or %s",
			tokenClient, tokenSecret, assertionFile, assertionKey)
	}
	return nil
}

// checkOAuthClass returns an error unless a key names one of the given classes of Kafka.
func checkOAuthClass(settings map[string]string, key string, supported ...string) error {
	name, isKafkas := strings.CutPrefix(settings[key], oauthPackage)
	if name == "" || isKafkas && slices.Contains(supported, name) {
		return nil
	}
	return fmt.Errorf("%s: %s would have no effect, because Lockstep cannot load classes; it "+
		"implements Kafka's %s", key, settings[key], strings.Join(supported, ", "))
}

var urlSchemes = []string{"file", "http", "https"}

func schemeOf(url string) string {
	scheme, _, _ := strings.Cut(url, ":")
	return strings.ToLower(scheme)
}
