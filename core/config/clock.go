package config

import "time"

// KeyMaxClockSkew is the key by which nodes compare their wall clocks.
const KeyMaxClockSkew = "clock.max.skew.ms"

// MaxClockSkew is clock.max.skew.ms; 0 if the node trusts its own clock, as Apache Kafka does.
func (c *Config) MaxClockSkew() time.Duration { return c.millis(KeyMaxClockSkew) }
