package config

// KeyFastFailover turns on the reaction to crashes before a timeout expires.
const KeyFastFailover = "broker.fast.failover.enable"

// FastFailover is broker.fast.failover.enable.
func (c *Config) FastFailover() bool { return c.boolean(KeyFastFailover) }
