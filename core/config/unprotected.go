package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// checkPlaceholders rejects a secret that clients must know if it is a reference to a config
// provider that is not declared. The reference itself would be the secret, and is easy to guess.
func (c *Config) checkPlaceholders() error {
	var errs []error
	check := func(what, secret string) {
		if secret != "" && references.FindString(secret) == secret {
			errs = append(errs, fmt.Errorf("%s has the form ${PROVIDER:NAME}, but config.providers "+
				"does not list that provider, so this text would be the secret", what))
		}
	}
	check("delegation.token.secret.key", c.TokenSecret())
	for _, l := range c.Listeners {
		if sasl := c.SASL(l.Name); sasl != nil {
			for _, user := range slices.Sorted(maps.Keys(sasl.Users)) {
				what := fmt.Sprintf("listener %s: the password of user %q", l.Name, user)
				check(what, sasl.Users[user])
			}
		}
	}
	return errors.Join(errs...)
}

// warnUnprotected names correct keys that protect nothing, because another key turns their feature
// off. Kafka ignores them too.
func (c *Config) warnUnprotected() (warnings []string) {
	const clientAuth, allowEveryone = "ssl.client.auth", "allow.everyone.if.no.acl.found"
	warn := func(key, format string, args ...any) {
		warnings = append(warnings, key+" has no effect: "+fmt.Sprintf(format, args...))
	}
	if c.Authorizer == nil && strings.EqualFold(c.values[allowEveryone], "false") {
		warn(allowEveryone, "authorizer.class.name is not set, so every client may do everything")
	}
	isSSL := func(l Listener) bool { return c.Protocol(l.Name) == SSL }
	onlySASL := c.values[clientAuth] == "required" && !slices.ContainsFunc(c.Listeners, isSSL)
	for _, l := range c.Listeners {
		prefix, p := prefixOfListener(l.Name), c.Protocol(l.Name)
		if p == SaslSSL && onlySASL && !c.IsSet(prefix+clientAuth) {
			warn(clientAuth, "on SASL_SSL, only %s requires client certificates", prefix+clientAuth)
		}
		if !p.TLS() && c.values[prefix+clientAuth] == "required" {
			warn(prefix+clientAuth, "listener %s uses %s, without TLS", l.Name, p)
		}
		for _, key := range slices.Sorted(maps.Keys(c.values)) {
			isSASL := strings.HasSuffix(key, saslJaasConfig) || key == prefix+saslMechanisms
			if !p.SASL() && isSASL && strings.HasPrefix(key, prefix) && c.values[key] != "" {
				warn(key, "listener %s uses %s, so clients need no password", l.Name, p)
			}
		}
	}
	return warnings
}
