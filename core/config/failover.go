package config

import (
	"fmt"
	"slices"
	"time"
)

// KeyFastFailover turns on the reaction to crashes before a timeout expires.
const KeyFastFailover = "broker.fast.failover.enable"

// FastFailover is broker.fast.failover.enable.
func (c *Config) FastFailover() bool { return c.boolean(KeyFastFailover) }

// KeySilence is how long a node waits for another node that neither responds nor closes its
// connections.
const KeySilence = "broker.silence.timeout.ms"

// leastSilence is twice the time between the metadata fetches of an idle broker.
const leastSilence = time.Second

// Silence is broker.silence.timeout.ms, or 0 if nodes keep Apache Kafka's timeouts. replaces are
// the keys of the timeouts that the caller would shorten. If the operator has set one of them, it
// wins over the default of broker.silence.timeout.ms.
func (c *Config) Silence(replaces ...string) time.Duration {
	timeout := c.millis(KeySilence)
	isOverruled := !c.IsSet(KeySilence) && slices.ContainsFunc(replaces, c.IsSet)
	if timeout == 0 || isOverruled || !c.FastFailover() {
		return 0
	}
	return max(timeout, leastSilence)
}

// SilentFence is the silence after which this node's controller fences a broker; 0 for never.
func (c *Config) SilentFence() time.Duration { return c.Silence("broker.session.timeout.ms") }

func (c *Config) warnSilence() []string {
	if set := c.millis(KeySilence); set > 0 && set < c.Silence() {
		return []string{fmt.Sprintf("%s: %d is raised to the minimum, %d; 0 turns the timeout off",
			KeySilence, set.Milliseconds(), leastSilence.Milliseconds())}
	}
	return nil
}
