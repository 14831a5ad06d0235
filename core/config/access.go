package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// accessKeys restrict what clients may do, and have no effect yet. A broker that ignored one would
// let clients do what its operator wants to forbid.
var accessKeys = []string{"create.topic.policy.class.name", "alter.config.policy.class.name"}

// checkAccess refuses what would silently leave the broker more open than its file says, and values that a provider was to fill in.
func (c *Config) checkAccess() error {
	var errs []error
	for _, key := range accessKeys {
		if value := c.values[key]; value != "" {
			errs = append(errs, fmt.Errorf("%s: %s would have no effect, and every client "+
				"would have every permission; remove the key, or set it to an empty value, if that "+
				"is what you want", key, value))
		}
	}
	return errors.Join(append(errs, c.checkProviders())...)
}

// checkProviders refuses references such as ${env:DIR} that Resolve has not replaced: the broker
// would take them as they stand.
func (c *Config) checkProviders() error {
	var errs []error
	for _, provider := range c.list("config.providers") {
		for _, key := range slices.Sorted(maps.Keys(c.values)) {
			if strings.Contains(c.values[key], "${"+provider+":") {
				errs = append(errs, fmt.Errorf("%s refers to the config provider %s, which is "+
					"not used for this key; specify the value itself", key, provider))
			}
		}
	}
	return errors.Join(errs...)
}
