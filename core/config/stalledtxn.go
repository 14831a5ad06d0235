package config

import "time"

// KeyStalledTxnDisconnect is the time after which a broker disconnects a stalled producer.
const KeyStalledTxnDisconnect = "transaction.stalled.disconnect.ms"

// StalledTxnDisconnect is transaction.stalled.disconnect.ms; 0 means never.
func (c *Config) StalledTxnDisconnect() time.Duration { return c.millis(KeyStalledTxnDisconnect) }
