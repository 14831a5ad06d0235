package config

import "time"

// The keys for brokers that send heartbeats but cannot serve.
const (
	KeyHangTimeout    = "log.dir.hang.timeout.ms"
	KeyCutOffHandOver = "leader.cut.off.handover.enable"
)

// HangTimeout is log.dir.hang.timeout.ms; 0 if the node does not watch its disks.
func (c *Config) HangTimeout() time.Duration { return c.millis(KeyHangTimeout) }

// CutOffHandOver reports whether a broker reports its stalled links to the controller.
func (c *Config) CutOffHandOver() bool { return c.boolean(KeyCutOffHandOver) && c.FastFailover() }
