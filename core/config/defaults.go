package config

// KeyDefaults chooses the default of each key for which Lockstep and Apache Kafka differ.
const KeyDefaults = "defaults.profile"

// The values of defaults.profile.
const (
	DefaultsLockstep = "lockstep"
	DefaultsKafka    = "kafka"
)

// neverFlush is the number of records that no log reaches.
const neverFlush = "9223372036854775807"

// HasKafkaDefaults reports whether keys without a value have Apache Kafka's defaults and meanings.
func (c *Config) HasKafkaDefaults() bool { return c.hasKafkaDefaults }

// DefaultFor is the key's default in Apache Kafka, or else in Lockstep.
func (k *Key) DefaultFor(kafka bool) string {
	if kafka && k.Kafka != "" {
		return k.Kafka
	}
	return k.Default
}

// defaultOf is the value of a key that is not set.
func (c *Config) defaultOf(k *Key) string { return k.DefaultFor(c.hasKafkaDefaults) }
