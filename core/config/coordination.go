package config

// KeyCoordination is the key by which replicas exchange more than Kafka's fields in their fetches.
const KeyCoordination = "replica.coordination.enable"

// Coordination is replica.coordination.enable.
func (c *Config) Coordination() bool { return c.boolean(KeyCoordination) }
