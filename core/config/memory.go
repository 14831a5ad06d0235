package config

// MemoryMaxBytes is memory.max.bytes; 0 if it is not set.
func (c *Config) MemoryMaxBytes() int64 { return c.longOrZero("memory.max.bytes") }

// StateMaxBytes is memory.state.max.bytes, or 0 if it is not set.
func (c *Config) StateMaxBytes() int64 { return c.longOrZero("memory.state.max.bytes") }

func (c *Config) longOrZero(key string) int64 {
	if _, ok := c.Value(key); !ok {
		return 0
	}
	return c.long(key)
}

// QueuedMaxRequestBytes is queued.max.request.bytes. A value below 1 sets no limit.
func (c *Config) QueuedMaxRequestBytes() int64 { return c.long("queued.max.request.bytes") }

// FetchMaxBytes is fetch.max.bytes.
func (c *Config) FetchMaxBytes() int { return int(c.long("fetch.max.bytes")) }
