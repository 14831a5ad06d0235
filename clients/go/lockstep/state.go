package lockstep

import "time"

// State is the cluster at one moment.
type State struct {
	Now        Duration  // simulated time since the cluster formed
	Clock      time.Time // the simulated time of day, without jumps
	Wrong      string    // why the cluster is not healthy; empty if it is
	Controller string
	Brokers    []Broker
	Topics     []Topic
	Groups     []Group
	Faults     []Fault // the active ones
}

// Broker is a broker of a State.
type Broker struct {
	ID      int32
	Name    string
	Address string
	State   string // starting, ready, stopping, frozen or down
}

// Topic is a topic of a State.
type Topic struct {
	Name       string
	Partitions []Partition
}

// Partition is a partition as the newest metadata has it.
type Partition struct {
	Index         int32
	Leader        int32 // -1: none
	LeaderEpoch   int32
	Replicas      []int32
	ISR           []int32
	HighWatermark int64 // -1 if the leader is down
}

// Group is a consumer group of a State.
type Group struct {
	ID        string
	State     string
	Members   int
	Committed []Offset
}

// Offset is an offset in a partition.
type Offset struct {
	Topic     string
	Partition int32
	Offset    int64
}

// Records counts the records that were acknowledged to producers.
type Records struct {
	Acknowledged int64
	Lost         int64 // acknowledged records that their partition's leader lacks
	Missing      []Missing
}

// Missing is an acknowledged batch that is lost.
type Missing struct {
	Offset  // of its first record
	Records int32
	Acks    string // "1" or "all"
}

// State returns the current state of the cluster.
func (c *Cluster) State() (state *State) {
	c.t.Helper()
	c.must(c.Do("GET", "/state", nil, &state))
	return state
}

// Records counts acknowledged and lost records. A partition without a leader has no lost records,
// so call WaitForLeader first.
func (c *Cluster) Records() (records *Records) {
	c.t.Helper()
	c.must(c.Do("GET", "/records", nil, &records))
	return records
}

// Recording returns the run so far, which "lockstep replay" runs again.
func (c *Cluster) Recording() (recording string) {
	c.t.Helper()
	c.must(c.Do("GET", "/recording", nil, &recording))
	return recording
}
