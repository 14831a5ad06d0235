package config

// keyProfiles changes by a reload of the node's file, but never by a request of a client.
const keyProfiles = "http.profiles.enable"

// Profiles is http.profiles.enable.
func (c *Config) Profiles() bool { return c.boolean(keyProfiles) }
