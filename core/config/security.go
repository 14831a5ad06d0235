package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/auth"
)

// SecurityProtocol is how a listener is secured, by Kafka's name: PLAINTEXT, SSL, SASL_PLAINTEXT or
// SASL_SSL.
type SecurityProtocol string

// The security protocols.
const (
	Plaintext     SecurityProtocol = "PLAINTEXT"
	SSL           SecurityProtocol = "SSL"
	SaslPlaintext SecurityProtocol = "SASL_PLAINTEXT"
	SaslSSL       SecurityProtocol = "SASL_SSL"
)

// TLS reports whether connections are encrypted.
func (p SecurityProtocol) TLS() bool { return p == SSL || p == SaslSSL }

// SASL reports whether clients have to log in.
func (p SecurityProtocol) SASL() bool { return p == SaslPlaintext || p == SaslSSL }

// mechanisms are those by which clients can log in to this node, and this node to other nodes.
var mechanisms = []string{auth.Plain, auth.ScramSHA256, auth.ScramSHA512, auth.OAuthBearer}

// The keys of SASL.
const (
	saslMechanisms          = "sasl.enabled.mechanisms"
	saslJaasConfig          = "sasl.jaas.config"
	saslMaxReauth           = "connections.max.reauth.ms"
	saslMaxReceive          = "sasl.server.max.receive.size"
	saslBrokerMechanism     = "sasl.mechanism.inter.broker.protocol"
	saslControllerMechanism = "sasl.mechanism.controller.protocol"
	interBrokerListener     = "inter.broker.listener.name"
	interBrokerProtocol     = "security.inter.broker.protocol"
)

// tlsKeys are the keys that say how a listener encrypts. A listener may have each for itself.
var tlsKeys = []string{
	"ssl.cipher.suites", "ssl.client.auth", "ssl.enabled.protocols", "ssl.endpoint.identification.algorithm", "ssl.key.password",
	"ssl.keystore.certificate.chain", "ssl.keystore.key", "ssl.keystore.location", "ssl.keystore.password", "ssl.keystore.type",
	"ssl.principal.mapping.rules", "ssl.truststore.certificates", "ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.type",
}

// storeKeys are those of them that name keys and certificates.
var storeKeys = []string{
	"ssl.key.password", "ssl.keystore.certificate.chain", "ssl.keystore.key", "ssl.keystore.location", "ssl.keystore.password", "ssl.keystore.type",
	"ssl.truststore.certificates", "ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.type",
}

// saslKeys are those that a listener may have for itself, and a mechanism of it.
var saslKeys = []string{saslMaxReauth, saslMechanisms, saslJaasConfig, saslMaxReceive}

// tokenKeys are those of OAUTHBEARER.
var tokenKeys = []string{
	tokenURL, "sasl.oauthbearer.jwks.endpoint.refresh.ms", tokenAudience, tokenAnyAudience, tokenIssuer, tokenAnyIssuer,
	"sasl.oauthbearer.clock.skew.seconds", "sasl.oauthbearer.sub.claim.name",
	tokenEndpoint, tokenClient, tokenSecret, tokenScope,
}

const (
	tokenURL         = "sasl.oauthbearer.jwks.endpoint.url"
	tokenAudience    = "sasl.oauthbearer.expected.audience"
	tokenAnyAudience = "sasl.oauthbearer.allow.unverified.audience"
	tokenIssuer      = "sasl.oauthbearer.expected.issuer"
	tokenAnyIssuer   = "sasl.oauthbearer.allow.unverified.issuer"

	tokenEndpoint = "sasl.oauthbearer.token.endpoint.url"
	tokenClient   = "sasl.oauthbearer.client.credentials.client.id"
	tokenSecret   = "sasl.oauthbearer.client.credentials.client.secret"
	tokenScope    = "sasl.oauthbearer.scope"
)

// refusedKeys restrict which clients get in, and have no effect here. A listener to which one
// applies does not start, unless the value is harmless.
var refusedKeys = []struct {
	name     string
	applies  func(SecurityProtocol) bool
	harmless []string // the values that change nothing
}{
	{"principal.builder.class", func(SecurityProtocol) bool { return true }, []string{"org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"}},
	{"sasl.server.callback.handler.class", SecurityProtocol.SASL, []string{
		"org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
		"org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler",
	}},
	{"sasl.login.callback.handler.class", SecurityProtocol.SASL, []string{
		"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
		"org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
	}},
	{"ssl.engine.factory.class", SecurityProtocol.TLS, []string{"org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"}},
}

// Protocol is the security protocol of a listener: one of this node's, or the controllers'.
func (c *Config) Protocol(listener string) SecurityProtocol {
	return c.protocols[strings.ToUpper(listener)]
}

// listenerValue is the value that a key has for a listener: its own, or that of all listeners.
func (c *Config) listenerValue(listener, key string) string {
	if v, ok := c.values[listenerPrefix+strings.ToLower(listener)+"."+key]; ok {
		return v
	}
	return c.text(key)
}

// mechanismValue is likewise that of a mechanism of a listener.
func (c *Config) mechanismValue(listener, mechanism, key string) string {
	return c.listenerValue(listener, c.mechanismKey(listener, mechanism, key))
}

// mechanismKey is the key, with the mechanism's name before it if the listener has it so.
func (c *Config) mechanismKey(listener, mechanism, key string) string {
	own := strings.ToLower(mechanism) + "." + key
	if _, ok := c.values[listenerPrefix+strings.ToLower(listener)+"."+own]; ok {
		return own
	}
	return key
}

// TLSSettings are the ssl.* keys of a listener with their values.
func (c *Config) TLSSettings(listener string, dynamic Dynamic) map[string]string {
	settings := make(map[string]string, len(tlsKeys))
	for _, key := range tlsKeys {
		settings[key] = c.listenerValue(listener, key)
		own := listenerPrefix + strings.ToLower(listener) + "." + key
		for _, set := range []map[string]string{dynamic.Cluster, dynamic.Broker} {
			if v, ok := set[own]; ok && slices.Contains(storeKeys, key) {
				settings[key] = strings.TrimSpace(v)
			}
		}
	}
	// A client that logs in by SASL need not show a certificate, unless the listener itself asks
	// for one (KIP-684).
	if _, own := c.values[listenerPrefix+strings.ToLower(listener)+".ssl.client.auth"]; !own && c.Protocol(listener).SASL() {
		settings["ssl.client.auth"] = "none"
	}
	return settings
}

// SASL is how clients log in on a listener.
type SASL struct {
	Mechanisms []string
	Users      map[string]string // passwords for PLAIN
	// MaxReauth is after which time a client has to log in again, by mechanism; 0: never.
	MaxReauth  map[string]time.Duration
	Tokens     *Tokens // for OAUTHBEARER
	MaxReceive int     // size of a request before the login, in bytes
}

// Tokens says which tokens are taken.
type Tokens struct {
	URL     string        // of the keys that sign them: file:, http: or https:
	Refresh time.Duration // until the keys are asked for again
	Rules   auth.TokenRules
}

// SASL is nil for a listener that does not ask clients to log in.
func (c *Config) SASL(listener string) *SASL {
	if !c.Protocol(listener).SASL() {
		return nil
	}
	s, _ := c.readSASL(listener) // deriveSecurity has seen the error
	return s
}

func (c *Config) readSASL(listener string) (*SASL, error) {
	s := &SASL{Mechanisms: SplitList(c.listenerValue(listener, saslMechanisms)), Users: map[string]string{}, MaxReauth: map[string]time.Duration{}}
	s.MaxReceive, _ = strconv.Atoi(c.listenerValue(listener, saslMaxReceive)) // checked
	if len(s.Mechanisms) == 0 {
		return nil, fmt.Errorf("listener %s: %s is empty, so that nobody could log in", listener, saslMechanisms)
	}
	for _, m := range s.Mechanisms {
		if !slices.Contains(mechanisms, m) {
			return nil, fmt.Errorf("listener %s: %s: %s is not supported; there are %s", listener, saslMechanisms, m, strings.Join(mechanisms, ", "))
		}
		ms, _ := strconv.ParseInt(c.mechanismValue(listener, m, saslMaxReauth), 10, 64) // checked
		s.MaxReauth[m] = Duration(ms, time.Millisecond)
	}
	if err := c.checkLoginModules(listener, s.Mechanisms); err != nil {
		return nil, err
	}
	if slices.Contains(s.Mechanisms, auth.OAuthBearer) {
		var err error
		if s.Tokens, err = c.readTokens(listener); err != nil {
			return nil, err
		}
	}
	if !slices.Contains(s.Mechanisms, auth.Plain) {
		return s, nil
	}
	options, err := c.loginOptions(listener, auth.Plain)
	if err != nil {
		return nil, err
	}
	for name, value := range options { // order: another map
		if user, ok := strings.CutPrefix(name, "user_"); ok {
			s.Users[user] = value
		}
	}
	return s, nil
}

// readTokens: as in Kafka a token is taken only if it is meant for this cluster, or the file says that it need not be.
func (c *Config) readTokens(listener string) (*Tokens, error) {
	value := func(key string) string { return c.mechanismValue(listener, auth.OAuthBearer, key) }
	number := func(key string, unit time.Duration) time.Duration {
		n, _ := strconv.ParseInt(value(key), 10, 64) // checked
		return Duration(n, unit)
	}
	t := &Tokens{URL: value(tokenURL), Refresh: number("sasl.oauthbearer.jwks.endpoint.refresh.ms", time.Millisecond)}
	t.Rules = auth.TokenRules{Issuer: value(tokenIssuer), UserClaim: value("sasl.oauthbearer.sub.claim.name"), Skew: number("sasl.oauthbearer.clock.skew.seconds", time.Second)}
	t.Rules.Audience = SplitList(value(tokenAudience))
	scheme, _, _ := strings.Cut(t.URL, ":")
	switch {
	case !slices.Contains([]string{"file", "http", "https"}, strings.ToLower(scheme)):
		return nil, fmt.Errorf("listener %s: %s: OAUTHBEARER needs the URL of the keys that sign tokens, which begins with file:, http: or https: here", listener, tokenURL)
	case t.Rules.Audience == nil && !strings.EqualFold(value(tokenAnyAudience), "true"):
		return nil, fmt.Errorf("listener %s: %s is not set: a token for anybody else would be taken; %s=true allows that", listener, tokenAudience, tokenAnyAudience)
	case t.Rules.Issuer == "" && !strings.EqualFold(value(tokenAnyIssuer), "true"):
		return nil, fmt.Errorf("listener %s: %s is not set: a token of anybody else would be taken; %s=true allows that", listener, tokenIssuer, tokenAnyIssuer)
	}
	return t, nil
}

// NameRules are what clients are called that show a certificate on a listener.
func (c *Config) NameRules(listener string) auth.NameRules {
	rules, _ := auth.ParseNameRules(c.listenerValue(listener, "ssl.principal.mapping.rules")) // checkSecurity has seen the error
	return rules
}

// TokenSecret is what delegation tokens are made with; empty: there are none.
func (c *Config) TokenSecret() string { return c.text("delegation.token.secret.key") }

// TokenTimes are how long delegation tokens can be renewed, until when they have to be, and how often expired ones are removed.
func (c *Config) TokenTimes() (most, renewFor, sweep time.Duration) {
	return c.millis("delegation.token.max.lifetime.ms"), c.millis("delegation.token.expiry.time.ms"), c.millis("delegation.token.expiry.check.interval.ms")
}

// Login is how this node logs in to other nodes.
type Login struct {
	Mechanism, User, Password string
	Tokens                    auth.TokenRequest // for OAUTHBEARER
}

// BrokerLogin is this node's login to brokers, nil if they ask for none.
func (c *Config) BrokerLogin() *Login {
	l, _ := c.readLogin(c.InterBrokerListener, saslBrokerMechanism) // deriveSecurity has seen the error
	return l
}

// ControllerLogin is this node's login to controllers, nil if they ask for none.
func (c *Config) ControllerLogin() *Login {
	l, _ := c.readLogin(c.ControllerListener(), saslControllerMechanism)
	return l
}

// ControllerListener is the name of the listener on which other nodes reach the controllers: the
// first of controller.listener.names.
func (c *Config) ControllerListener() string {
	if len(c.ControllerListenerNames) == 0 {
		return ""
	}
	return strings.ToUpper(c.ControllerListenerNames[0])
}

func (c *Config) readLogin(listener, key string) (*Login, error) {
	if !c.Protocol(listener).SASL() {
		return nil, nil
	}
	l := &Login{Mechanism: c.text(key)}
	if !slices.Contains(mechanisms, l.Mechanism) {
		return nil, fmt.Errorf("%s: %s is not supported; there are %s", key, l.Mechanism, strings.Join(mechanisms, ", "))
	}
	if own := c.hasListener(listener); own && !slices.Contains(SplitList(c.listenerValue(listener, saslMechanisms)), l.Mechanism) {
		return nil, fmt.Errorf("%s: %s is not among %s of listener %s", key, l.Mechanism, saslMechanisms, listener)
	}
	if l.Mechanism == auth.OAuthBearer {
		return l, c.readTokenRequest(listener, &l.Tokens)
	}
	options, err := c.loginOptions(listener, l.Mechanism)
	if err != nil {
		return nil, err
	}
	if l.User, l.Password = options["username"], options["password"]; l.User == "" || l.Password == "" {
		return nil, fmt.Errorf("listener %s: %s of %s has no username and password, by which this node logs in to others", listener, saslJaasConfig, l.Mechanism)
	}
	return l, nil
}

// readTokenRequest reads how this node identifies itself to an identity provider. Older files have
// that in the login module instead of in keys.
func (c *Config) readTokenRequest(listener string, r *auth.TokenRequest) error {
	options, err := c.loginOptions(listener, auth.OAuthBearer)
	if err != nil && !errors.Is(err, errNoLoginModule) {
		return err
	}
	value := func(key, option string) string {
		return cmp.Or(c.mechanismValue(listener, auth.OAuthBearer, key), options[option])
	}
	r.URL = c.mechanismValue(listener, auth.OAuthBearer, tokenEndpoint)
	r.Client, r.Secret, r.Scope = value(tokenClient, "clientId"), value(tokenSecret, "clientSecret"), value(tokenScope, "scope")
	scheme, _, _ := strings.Cut(strings.ToLower(r.URL), ":")
	switch {
	case scheme == "file":
	case scheme != "http" && scheme != "https":
		return fmt.Errorf("listener %s: %s: this node needs a URL that gives it tokens, to log in to others by OAUTHBEARER", listener, tokenEndpoint)
	case r.Client == "" || r.Secret == "":
		return fmt.Errorf("listener %s: %s and %s say who this node is at %s", listener, tokenClient, tokenSecret, r.URL)
	}
	return nil
}

// deriveProtocols finds the protocol of each of this node's listeners, and of the controllers'
// listener that a broker connects to.
func (c *Config) deriveProtocols() error {
	given := map[string]SecurityProtocol{}
	for _, item := range c.list("listener.security.protocol.map") {
		name, proto, _ := strings.Cut(strings.ToUpper(item), ":")
		given[strings.TrimSpace(name)] = SecurityProtocol(strings.TrimSpace(proto))
	}
	names := make([]string, 0, len(c.Listeners)+1)
	for _, l := range c.Listeners {
		names = append(names, l.Name)
	}
	if listener := c.ControllerListener(); listener != "" && !slices.Contains(names, listener) {
		names = append(names, listener)
	}
	c.protocols = map[string]SecurityProtocol{}
	var unnamed []string
	for _, name := range names {
		p := given[name]
		switch {
		case p == "" && c.isController(name):
			p = Plaintext
			unnamed = append(unnamed, name)
		case p == "":
			return fmt.Errorf("listener.security.protocol.map: listener %s has no protocol", name)
		case !slices.Contains([]SecurityProtocol{Plaintext, SSL, SaslPlaintext, SaslSSL}, p):
			return fmt.Errorf("listener.security.protocol.map: listener %s: there is no security protocol %s", name, p)
		}
		c.protocols[name] = p
	}
	isSecure := slices.ContainsFunc(slices.Sorted(maps.Values(c.protocols)), func(p SecurityProtocol) bool { return p != Plaintext })
	if isSecure && len(unnamed) > 0 {
		return fmt.Errorf("listener.security.protocol.map: the controllers' listener %s has no protocol, and others are secured: say which it is to have", unnamed[0])
	}
	return nil
}

// isController is IsControllerListener for a name in capital letters.
func (c *Config) isController(name string) bool {
	return slices.ContainsFunc(c.ControllerListenerNames, func(n string) bool { return strings.EqualFold(n, name) })
}

// checkSecurity reads what the listeners' security needs, and refuses what would let in more than the file says.
func (c *Config) checkSecurity() error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(c.protocols)) {
		p := c.protocols[name]
		for _, refused := range refusedKeys {
			for _, v := range c.allValues(name, refused.name) {
				if v != "" && !slices.Contains(refused.harmless, v) && refused.applies(p) {
					errs = append(errs, fmt.Errorf("%s: %s would have no effect on listener %s; classes are not loaded here", refused.name, v, name))
				}
			}
		}
		if p.TLS() && c.listenerValue(name, "ssl.keystore.location") == "" && c.listenerValue(name, "ssl.keystore.key") == "" && c.hasListener(name) {
			errs = append(errs, fmt.Errorf("listener %s: ssl.keystore.location is not set: %s needs a key and a certificate", name, p))
		}
		if _, err := auth.ParseNameRules(c.listenerValue(name, "ssl.principal.mapping.rules")); err != nil {
			errs = append(errs, fmt.Errorf("ssl.principal.mapping.rules: %w", err))
		}
		if p.SASL() && c.hasListener(name) {
			_, err := c.readSASL(name)
			errs = append(errs, err)
		}
	}
	if c.Broker {
		_, err := c.readLogin(c.InterBrokerListener, saslBrokerMechanism)
		errs = append(errs, err)
	}
	_, err := c.readLogin(c.ControllerListener(), saslControllerMechanism)
	return errors.Join(append(errs, err)...)
}

// allValues are those that a key has for a listener, or for a mechanism of it.
func (c *Config) allValues(listener, key string) (values []string) {
	for _, name := range slices.Sorted(maps.Keys(c.values)) {
		if name == key || strings.HasPrefix(name, listenerPrefix+strings.ToLower(listener)+".") && strings.HasSuffix(name, "."+key) {
			values = append(values, c.values[name])
		}
	}
	return values
}

// warnSecurity names keys of listeners that do not exist: what they were to protect is not protected by them.
func (c *Config) warnSecurity() (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(c.values)) {
		rest, isOwn := strings.CutPrefix(name, listenerPrefix)
		listener, _, _ := strings.Cut(rest, ".")
		isSecurity := slices.ContainsFunc(slices.Concat(tlsKeys, saslKeys, tokenKeys), func(key string) bool { return strings.HasSuffix(name, "."+key) })
		if _, known := c.protocols[strings.ToUpper(listener)]; isOwn && isSecurity && !known {
			warnings = append(warnings, fmt.Sprintf("%s has no effect: there is no listener %s", name, strings.ToUpper(listener)))
		}
	}
	return warnings
}

// interBrokerByProtocol finds the listener that security.inter.broker.protocol means: the one of its name,
// or else the first that has it.
func (c *Config) interBrokerByProtocol() (string, error) {
	p := strings.ToUpper(c.text(interBrokerProtocol))
	if c.IsSet(interBrokerListener) {
		return "", fmt.Errorf("%s: only one of it and %s is to be set", interBrokerProtocol, interBrokerListener)
	}
	for _, l := range c.Advertised {
		if l.Name == p {
			return p, nil
		}
	}
	for _, l := range c.Advertised {
		if string(c.protocols[l.Name]) == p {
			return l.Name, nil
		}
	}
	return "", fmt.Errorf("%s: no advertised listener speaks %s", interBrokerProtocol, p)
}
