package lockstep

import "time"

// Duration is a time.Duration that JSON has as text, such as "1m30s".
type Duration time.Duration

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	*d = Duration(parsed)
	return err
}

// Condition is a state of the cluster that a test can wait for.
type Condition struct {
	For       string   `json:"for"`                 // well, leader, isr, group, committed or hits
	Partition string   `json:"partition,omitempty"` // "orders/0", or "orders" for all partitions
	Node      string   `json:"node,omitempty"`      // the expected leader; empty: any
	Group     string   `json:"group,omitempty"`
	Count     int      `json:"count,omitempty"`   // of members, in-sync replicas or hits
	Offset    int64    `json:"offset,omitempty"`  // the lowest committed offset
	Fault     string   `json:"fault,omitempty"`   // a label
	Timeout   Duration `json:"timeout,omitempty"` // in simulated time; 0: a minute
}

// Advance advances simulated time at once. Timeouts expire.
func (c *Cluster) Advance(d time.Duration) {
	c.t.Helper()
	c.must(c.Do("POST", "/time", map[string]Duration{"advance": Duration(d)}, nil))
}

// Jump moves the wall clocks of all brokers. Records expire, but timeouts do not.
func (c *Cluster) Jump(d time.Duration) {
	c.t.Helper()
	c.must(c.Do("POST", "/time", map[string]Duration{"jump": Duration(d)}, nil))
}

// Wait waits until a condition holds.
func (c *Cluster) Wait(condition Condition) {
	c.t.Helper()
	c.must(c.Do("POST", "/wait", condition, nil))
}

// WaitForLeader waits until a live broker leads a partition, or every partition of a topic.
func (c *Cluster) WaitForLeader(of string) {
	c.t.Helper()
	c.Wait(Condition{For: "leader", Partition: of})
}

// WaitForGroup waits until a consumer group is stable with the given number of members.
func (c *Cluster) WaitForGroup(group string, members int) {
	c.t.Helper()
	c.Wait(Condition{For: "group", Group: group, Count: members})
}

// WaitForCommit waits until a group has committed at least an offset in a partition.
func (c *Cluster) WaitForCommit(group, partition string, offset int64) {
	c.t.Helper()
	c.Wait(Condition{For: "committed", Group: group, Partition: partition, Offset: offset})
}

// WaitForHits waits until a fault has hit n requests.
func (c *Cluster) WaitForHits(label string, n int) {
	c.t.Helper()
	c.Wait(Condition{For: "hits", Fault: label, Count: n})
}
