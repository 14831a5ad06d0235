package config

import "time"

// The values of unclean.recovery.rule.
const (
	RuleMostComplete = "most-complete" // the controller compares the replicas' logs
	RuleKafka        = "kafka"         // the controller elects as Apache Kafka 4 does
)

// RecoveryRule is unclean.recovery.rule.
func (c *Config) RecoveryRule() string { return c.text("unclean.recovery.rule") }

// RecoveryTimeout is how long the controller waits for absent replicas. A negative value means
// no limit.
func (c *Config) RecoveryTimeout() time.Duration {
	if c.long("unclean.recovery.timeout.ms") < 0 {
		return -1
	}
	return c.millis("unclean.recovery.timeout.ms")
}

// TruncatedMaxBytes bounds one replica's copies of truncated records. A negative value means no
// limit.
func (c *Config) TruncatedMaxBytes() int64 { return c.long("log.truncated.max.bytes") }
