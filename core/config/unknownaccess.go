package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/auth"
)

// restriction is a key without which a node accepts more than its operator intended.
type restriction struct {
	key string
	// appliesTo selects the listeners that the key protects. It is nil for a key of the whole node.
	appliesTo func(SecurityProtocol) bool
}

var restrictions = []restriction{
	{"authorizer.class.name", nil},
	{"create.topic.policy.class.name", nil},
	{"alter.config.policy.class.name", nil},
	{"listener.security.protocol.map", nil},
	{"security.inter.broker.protocol", nil},
	{"principal.builder.class", func(SecurityProtocol) bool { return true }},
	{"ssl.client.auth", SecurityProtocol.TLS},
	{"ssl.cipher.suites", SecurityProtocol.TLS},
	{"ssl.enabled.protocols", SecurityProtocol.TLS},
	{"ssl.principal.mapping.rules", SecurityProtocol.TLS},
	{"ssl.truststore.certificates", SecurityProtocol.TLS},
	{"ssl.truststore.location", SecurityProtocol.TLS},
	{"connections.max.reauth.ms", SecurityProtocol.SASL},
	{"sasl.enabled.mechanisms", SecurityProtocol.SASL},
	{"sasl.jaas.config", SecurityProtocol.SASL},
	{"sasl.server.callback.handler.class", SecurityProtocol.SASL},
	{"sasl.oauthbearer.expected.audience", SecurityProtocol.SASL},
	{"sasl.oauthbearer.expected.issuer", SecurityProtocol.SASL},
	{"sasl.oauthbearer.jwks.endpoint.url", SecurityProtocol.SASL},
	{"sasl.oauthbearer.jwt.validator.class", SecurityProtocol.SASL},
}

// strayPrefixes are words that other distributions and templates put before a broker's key. Any
// other prefix is a plugin's, as in metrics.reporter.sasl.jaas.config.
var strayPrefixes = []string{
	"", "kafka", "cfg", "kafka.cfg", "conf", "config", "server", "broker",
	"plain", "scram.sha.256", "scram.sha.512", "oauthbearer",
}

// CheckUnknown returns an error for each property that has no effect although it looks like an
// access restriction: a misspelled key, or one with a wrong prefix, listener or mechanism. Such a
// property is harmless if no listener needs the restriction, if the right key is set as well, or if
// its value applies anyway.
//
// Parse checks its own properties. CheckUnknown is for those that a caller withheld from Parse.
func (c *Config) CheckUnknown(props []Property) error {
	var errs []error
	for _, p := range props {
		if strings.TrimSpace(p.Value) == "" || c.isUnderstood(p.Key) {
			continue
		}
		for _, r := range restrictions {
			if !r.isMeantBy(p.Key) {
				continue
			}
			if missing := c.missingKey(r, p); missing != "" {
				errs = append(errs, fmt.Errorf("%s: %.120q has no effect, so the node would accept "+
					"more than intended; set %s, or remove the setting", p.Origin, p.Key, missing))
				break
			}
		}
	}
	return errors.Join(errs...)
}

// isUnderstood reports whether a key is read as it is written, by this node or, if it names a
// listener that only other nodes have, by those.
func (c *Config) isUnderstood(key string) bool {
	if !strings.HasPrefix(key, listenerPrefix) {
		return FindBroker(key) != nil || isInert(key)
	}
	for _, item := range slices.Concat(c.list("listener.security.protocol.map"), c.ControllerListenerNames) {
		listener, _, _ := strings.Cut(item, ":")
		rest, ok := strings.CutPrefix(key, prefixOfListener(strings.TrimSpace(listener)))
		if ok && isListenersKey(rest) {
			return true
		}
	}
	return false
}

func prefixOfListener(listener string) string {
	return listenerPrefix + strings.ToLower(listener) + "."
}

// isListenersKey reports whether a key may follow listener.name.NAME.
func isListenersKey(key string) bool {
	for _, m := range append(slices.Clone(mechanisms), "GSSAPI") {
		if rest, ok := strings.CutPrefix(key, strings.ToLower(m)+"."); ok {
			return IsKnown(rest) && isMechanismsKey(rest)
		}
	}
	isNodes := func(r restriction) bool { return r.key == key && r.appliesTo == nil }
	return IsKnown(key) && !slices.ContainsFunc(restrictions, isNodes)
}

// isMechanismsKey reports whether a key may follow listener.name.NAME.MECHANISM.
func isMechanismsKey(key string) bool {
	return key == saslMaxReauth || strings.HasPrefix(key, "sasl.") && key != saslMechanisms
}

// dotted is a key in lower case, with dots between all of its words.
func dotted(key string) string {
	return strings.NewReplacer("_", ".", "-", ".").Replace(strings.ToLower(key))
}

func (r restriction) isMeantBy(key string) bool {
	words := strings.Split(dotted(key), ".")
	isListeners := strings.HasPrefix(words[0], "listener")
	const mostPrefixWords, mostTypos = 12, 3
	for i := range min(len(words), mostPrefixWords) {
		if !isListeners && !slices.Contains(strayPrefixes, strings.Join(words[:i], ".")) {
			continue
		}
		rest := strings.Join(words[i:], ".")
		if IsKnown(rest) && !strings.HasPrefix(rest, listenerPrefix) {
			return rest == r.key
		}
		// The last words alone, such as class.name, do not identify a key.
		isShortened := strings.HasPrefix(r.key, rest+".") && len(words)-i > 1 ||
			strings.HasSuffix(r.key, "."+rest) && i == 0 && len(words) > 2
		if isShortened || strings.HasPrefix(rest, r.key) || editDistance(rest, r.key) <= mostTypos {
			return true
		}
	}
	return false
}

// missingKey returns the key that p was meant to be, if the node needs that key and lacks it.
func (c *Config) missingKey(r restriction, p Property) string {
	key, value := dotted(p.Key), strings.TrimSpace(p.Value)
	if r.key == "ssl.client.auth" && strings.EqualFold(value, "none") {
		return ""
	}
	isListeners := strings.HasPrefix(key, "listener") && r.key != "listener.security.protocol.map"
	contradicts := strings.HasSuffix(key, r.key) && c.values[r.key] != value
	if !isListeners && c.values[r.key] != "" && !contradicts {
		return ""
	}
	if r.appliesTo == nil {
		return r.key
	}
	listeners := c.Listeners
	for _, l := range c.Listeners {
		if strings.HasPrefix(key, dotted(prefixOfListener(l.Name))) && (len(listeners) > 1 || len(l.Name) > len(listeners[0].Name)) {
			listeners = []Listener{l}
		}
	}
	for _, l := range listeners {
		switch {
		case !r.appliesTo(c.Protocol(l.Name)) || c.IsSet(prefixOfListener(l.Name)+r.key):
		case c.valueInEffect(l.Name, r.key) == value:
		case isMechanismsKey(r.key):
			switch m := c.mechanismWithout(l.Name, r.key, key); {
			case m != "" && isListeners:
				return prefixOfListener(l.Name) + strings.ToLower(m) + "." + r.key
			case m != "":
				return r.key
			}
		case isListeners:
			return prefixOfListener(l.Name) + r.key
		default:
			return r.key
		}
	}
	return ""
}

func (c *Config) valueInEffect(listener, key string) string {
	if slices.Contains(tlsKeys, key) {
		return c.TLSSettings(listener, Dynamic{})[key]
	}
	return c.listenerValue(listener, key)
}

// mechanismWithout returns an enabled mechanism of a listener that key restricts, and that has no
// value of its own. If the dotted key as written names a mechanism, only that one counts.
func (c *Config) mechanismWithout(listener, key, written string) string {
	isNamed := func(m string) bool { return strings.Contains("."+written, "."+dotted(m)+".") }
	namesOne := isNamed("GSSAPI") || slices.ContainsFunc(mechanisms, isNamed)
	for _, m := range SplitList(c.listenerValue(listener, saslMechanisms)) {
		switch {
		case namesOne && !isNamed(m):
		case key == saslJaasConfig && m != auth.Plain && m != auth.OAuthBearer:
			// The users of SCRAM are in the metadata log.
		case c.mechanismKey(listener, m, key) == key:
			return m
		}
	}
	return ""
}

// IsZooKeeperKey reports whether only a cluster with ZooKeeper uses a key.
func IsZooKeeperKey(key string) bool { return isZooKeepers(key) }
