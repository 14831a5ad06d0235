package config

import (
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
	"ssl.allow.dn.changes", "ssl.allow.san.changes",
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

// refusedKeys restrict which clients get in, and have no effect here. A listener to which one
// applies does not start, unless the value is harmless.
var refusedKeys = []struct {
	name     string
	applies  func(SecurityProtocol) bool
	harmless []string // the values that change nothing
}{
	{"principal.builder.class", func(SecurityProtocol) bool { return true }, []string{
		securityPackage + "authenticator.DefaultKafkaPrincipalBuilder",
	}},
	{"sasl.server.callback.handler.class", SecurityProtocol.SASL, []string{
		oauthPackage + "OAuthBearerValidatorCallbackHandler",
		oauthPackage + "secured.OAuthBearerValidatorCallbackHandler",
		securityPackage + "plain.internals.PlainServerCallbackHandler",
		securityPackage + "scram.internals.ScramServerCallbackHandler",
	}},
	{"sasl.login.callback.handler.class", SecurityProtocol.SASL, []string{
		oauthPackage + "OAuthBearerLoginCallbackHandler",
		oauthPackage + "secured.OAuthBearerLoginCallbackHandler",
	}},
	{"sasl.client.callback.handler.class", SecurityProtocol.SASL, []string{
		oauthPackage + "internals.OAuthBearerSaslClientCallbackHandler",
		securityPackage + "authenticator.SaslClientCallbackHandler",
	}},
	{"sasl.login.class", SecurityProtocol.SASL, []string{
		oauthPackage + "internals.OAuthBearerRefreshingLogin",
		securityPackage + "authenticator.DefaultLogin",
	}},
	{"ssl.engine.factory.class", SecurityProtocol.TLS, []string{
		securityPackage + "ssl.DefaultSslEngineFactory",
	}},
	{"ssl.trustmanager.algorithm", SecurityProtocol.TLS, []string{
		"PKIX", "SunPKIX", "SunX509", "X509", "X.509", "IbmPKIX", "IbmX509",
	}},
}

const securityPackage = "org.apache.kafka.common.security."

// isHarmless reports whether a value of one of the refusedKeys is unset or one of Kafka's own.
func isHarmless(value string, harmless []string) bool {
	return value == "" ||
		slices.ContainsFunc(harmless, func(h string) bool { return strings.EqualFold(h, value) })
}

// CheckClientClasses returns an error if a client's properties name a class that would change how
// it connects or authenticates.
func CheckClientClasses(p SecurityProtocol, values map[string]string) error {
	for _, key := range refusedKeys {
		isBrokers := key.name == "principal.builder.class" || strings.HasPrefix(key.name, "sasl.server.")
		if v := values[key.name]; !isBrokers && key.applies(p) && !isHarmless(v, key.harmless) {
			return fmt.Errorf("%s: %s would have no effect, because Lockstep cannot load classes",
				key.name, v)
		}
	}
	return nil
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
	settings[tlsRole] = c.tlsRole(listener)
	return settings
}

// tlsRole is the entry of TLSSettings that says how the node uses a listener's stores. It is not
// a configuration key.
const tlsRole = "role"

// tlsRole is "client" if this node only connects to the listener of other nodes, "peer" if it also
// has that listener, and "server" if only clients connect to it.
func (c *Config) tlsRole(listener string) string {
	switch {
	case !c.hasListener(listener):
		return "client"
	case c.isController(listener) || c.Broker && strings.EqualFold(listener, c.InterBrokerListener):
		return "peer"
	}
	return "server"
}

// TLSListeners returns the listeners whose stores this node reads: its own that use TLS, and the
// controllers' listener to which a broker connects.
func (c *Config) TLSListeners() (names []string) {
	for _, l := range c.Listeners {
		if c.Protocol(l.Name).TLS() {
			names = append(names, l.Name)
		}
	}
	if name := c.ControllerListener(); !c.Controller && c.Protocol(name).TLS() {
		names = append(names, name)
	}
	return names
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
		return nil, fmt.Errorf("listener %s: %s is empty, so no client could authenticate", listener, saslMechanisms)
	}
	for _, m := range s.Mechanisms {
		if !slices.Contains(mechanisms, m) {
			return nil, fmt.Errorf("listener %s: %s: %s is not supported; use %s", listener, saslMechanisms, m, strings.Join(mechanisms, ", "))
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
		return nil, fmt.Errorf("%s: %s is not supported; use %s", key, l.Mechanism, strings.Join(mechanisms, ", "))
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
		return nil, fmt.Errorf("listener %s: %s of %s has no username and password, with which this node authenticates to other nodes", listener, saslJaasConfig, l.Mechanism)
	}
	return l, nil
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
			return fmt.Errorf("listener.security.protocol.map: listener %s: unknown security "+
				"protocol %s", name, p)
		}
		c.protocols[name] = p
	}
	isSecure := slices.ContainsFunc(slices.Sorted(maps.Values(c.protocols)), func(p SecurityProtocol) bool { return p != Plaintext })
	if isSecure && len(unnamed) > 0 {
		return fmt.Errorf("listener.security.protocol.map: the controllers' listener %s has no protocol, and others are secured: add it to the map", unnamed[0])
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
				if !isHarmless(v, refused.harmless) && refused.applies(p) {
					errs = append(errs, fmt.Errorf("%s: %s would have no effect on listener %s, because Lockstep cannot load classes", refused.name, v, name))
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
	if value, isSet := c.values[key]; isSet {
		values = append(values, value)
	}
	for _, name := range c.keysUnder(listenerPrefix + strings.ToLower(listener) + ".") {
		if strings.HasSuffix(name, "."+key) {
			values = append(values, c.values[name])
		}
	}
	return values
}

// keysUnder returns the keys that are set and begin with a prefix, sorted.
func (c *Config) keysUnder(prefix string) (names []string) {
	for name := range c.values { // order: sorted below
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// warnSecurity names keys of listeners that do not exist: what they were to protect is not protected by them.
func (c *Config) warnSecurity() (warnings []string) {
	for _, name := range c.keysUnder(listenerPrefix) {
		listener, _, _ := strings.Cut(name[len(listenerPrefix):], ".")
		isSecurity := slices.ContainsFunc(slices.Concat(tlsKeys, saslKeys, tokenKeys), func(key string) bool { return strings.HasSuffix(name, "."+key) })
		if _, known := c.protocols[strings.ToUpper(listener)]; isSecurity && !known {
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
		return "", fmt.Errorf("%s: set either this key or %s, not both", interBrokerProtocol, interBrokerListener)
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
	return "", fmt.Errorf("%s: no advertised listener uses %s", interBrokerProtocol, p)
}
