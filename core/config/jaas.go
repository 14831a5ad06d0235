package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/internal/format/jaas"
)

// loginModules are the classes of the login modules, by mechanism. No class is loaded: its name
// only selects the options that belong to a mechanism.
var loginModules = map[string]string{
	auth.Plain: jaas.Plain, auth.ScramSHA256: jaas.Scram, auth.ScramSHA512: jaas.Scram,
	auth.OAuthBearer: jaas.OAuthBearer,
}

// kerberosModule matters only to GSSAPI, which cannot be enabled. Shared JAAS files often have it.
const kerberosModule = "com.sun.security.auth.module.Krb5LoginModule"

var errNoLoginModule = errors.New("login module not found")

// jaasOptions returns the options of a mechanism's login module in a value of sasl.jaas.config.
// The error wraps errNoLoginModule if the value is valid and has no such module.
func jaasOptions(value, mechanism string) (map[string]string, error) {
	modules, err := jaas.Parse(value)
	if err != nil {
		return nil, err
	}
	known := []string{jaas.Plain, jaas.Scram, jaas.OAuthBearer, kerberosModule}
	for i, m := range modules {
		if !slices.ContainsFunc(known, m.Is) {
			// Misplaced quotes can turn a part of a password into a class name, so it is not printed.
			return nil, fmt.Errorf("login module %d is not one of Apache Kafka's, and Lockstep "+
				"cannot load classes; %s uses %s", i+1, mechanism, loginModules[mechanism])
		}
	}
	options, found := jaas.Options(modules, loginModules[mechanism])
	if !found {
		return nil, fmt.Errorf("%w: %s needs %s", errNoLoginModule, mechanism, loginModules[mechanism])
	}
	return options, nil
}

// loginOptions returns the options of a mechanism's login module on a listener.
func (c *Config) loginOptions(listener, mechanism string) (map[string]string, error) {
	key := c.mechanismKey(listener, mechanism, saslJaasConfig)
	options, err := jaasOptions(c.listenerValue(listener, key), mechanism)
	if errors.Is(err, errNoLoginModule) {
		own := strings.ToLower(listenerPrefix + listener + "." + mechanism + "." + saslJaasConfig)
		return nil, fmt.Errorf("listener %s: %w in %s, or in the KafkaServer section of the JAAS "+
			"file that KAFKA_OPTS names", listener, err, own)
	}
	if err != nil {
		return nil, fmt.Errorf("listener %s: %s: %w", listener, key, err)
	}
	return options, nil
}

// checkLoginModules rejects a JAAS configuration of a listener that is not understood completely.
// Only PLAIN needs a module, for its users.
func (c *Config) checkLoginModules(listener string, mechanisms []string) error {
	for _, m := range mechanisms {
		if _, err := c.loginOptions(listener, m); err != nil && !errors.Is(err, errNoLoginModule) {
			return err
		}
	}
	return nil
}
