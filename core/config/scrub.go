package config

import "time"

// The keys that decide how soon a broker finds corrupt records.
const (
	KeyScrubRate     = "log.scrub.bytes.per.second"
	KeyScrubInterval = "log.scrub.interval.ms"
	KeyVerifyFetches = "log.fetch.verify.enable"
)

// Scrub is log.scrub.bytes.per.second and log.scrub.interval.ms.
func (c *Config) Scrub(dynamic Dynamic) (bytesPerSecond int64, interval time.Duration) {
	intervalMs := c.dynamicLong(KeyScrubInterval, dynamic)
	return c.dynamicLong(KeyScrubRate, dynamic), Duration(intervalMs, time.Millisecond)
}

// VerifyFetches is log.fetch.verify.enable.
func (c *Config) VerifyFetches() bool { return c.boolean(KeyVerifyFetches) }
