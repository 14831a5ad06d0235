package tokens

import (
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// settings are the values of Kafka's keys. Package config has checked their types.
type settings map[string]string

const (
	jwksURL        = "sasl.oauthbearer.jwks.endpoint.url"
	jwksRefresh    = "sasl.oauthbearer.jwks.endpoint.refresh.ms"
	jwksBackoff    = "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"
	jwksMaxBackoff = "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"

	tokenURL       = "sasl.oauthbearer.token.endpoint.url"
	clientID       = "sasl.oauthbearer.client.credentials.client.id"
	clientSecret   = "sasl.oauthbearer.client.credentials.client.secret"
	scope          = "sasl.oauthbearer.scope"
	encodeHeader   = "sasl.oauthbearer.header.urlencode"
	retrieverClass = "sasl.oauthbearer.jwt.retriever.class"

	connectTimeout   = "sasl.login.connect.timeout.ms"
	readTimeout      = "sasl.login.read.timeout.ms"
	loginBackoff     = "sasl.login.retry.backoff.ms"
	loginMaxBackoff  = "sasl.login.retry.backoff.max.ms"
	refreshFactor    = "sasl.login.refresh.window.factor"
	refreshJitter    = "sasl.login.refresh.window.jitter"
	refreshMinPeriod = "sasl.login.refresh.min.period.seconds"
	refreshBuffer    = "sasl.login.refresh.buffer.seconds"

	assertionFile       = "sasl.oauthbearer.assertion.file"
	assertionKey        = "sasl.oauthbearer.assertion.private.key.file"
	assertionPassphrase = "sasl.oauthbearer.assertion.private.key.passphrase"
	assertionAlgorithm  = "sasl.oauthbearer.assertion.algorithm"
	assertionTemplate   = "sasl.oauthbearer.assertion.template.file"
	assertionClaim      = "sasl.oauthbearer.assertion.claim." // a prefix
)

// duration returns the value of a key that ends in .ms or .seconds; 0 if it is unset.
func (s settings) duration(key string) time.Duration {
	n, _ := strconv.ParseInt(s[key], 10, 64)
	if strings.HasSuffix(key, ".seconds") {
		return config.Duration(n, time.Second)
	}
	return config.Duration(n, time.Millisecond)
}

func (s settings) fraction(key string) float64 {
	f, _ := strconv.ParseFloat(s[key], 64)
	return f
}

func (s settings) isTrue(key string) bool { return strings.EqualFold(s[key], "true") }
