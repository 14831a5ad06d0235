package config

// KeyPipelining is the key by which a node works on several requests of a connection at once.
const KeyPipelining = "socket.request.pipelining.enable"

// Pipelining is socket.request.pipelining.enable.
func (c *Config) Pipelining() bool { return c.boolean(KeyPipelining) }

// KeyFetchPipelining is the key by which a follower keeps several fetches in flight.
const KeyFetchPipelining = "replica.fetch.pipelining.enable"

// FetchPipelining is replica.fetch.pipelining.enable.
func (c *Config) FetchPipelining() bool { return c.boolean(KeyFetchPipelining) }
