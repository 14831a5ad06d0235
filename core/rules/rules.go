// Package rules lets the simulator replace four decisions of replication, so that students can
// write their own. The daemon replaces none.
package rules

import "time"

// Rules has a function for each decision that is replaced. A nil function keeps the built-in rule.
// The core does not validate a result: it must be in the range that the function's comment gives.
type Rules struct {
	// Commit returns a leader's high watermark, from 0 to its log end offset. The leader ignores a
	// result that would lower the high watermark.
	Commit func(leader Log, followers []Follower, minISR int) int64
	// Elect returns a live replica to lead a partition that has lost its leader, or -1 to wait.
	// After -1 the controller's unclean recovery still applies, as configured.
	Elect func(replicas []Replica) int32
	// Truncate returns the offset, from 0 to the log end offset, at which a follower truncates a
	// log that has diverged. leader is the diverging epoch of the fetch response.
	Truncate func(own Log, epochs []Epoch, leader End) int64
	// Vote reports whether a candidate's metadata log is good enough for a voter's vote.
	Vote func(candidateID int32, candidate, own End) bool
}

// CommitInterval is how often a leader calls Commit while records wait and nothing else changes:
// a rule may depend on the followers' lag.
const CommitInterval = 100 * time.Millisecond

// Log is a broker's replica of a partition.
type Log struct {
	Topic                    string
	Partition                int32
	EndOffset, HighWatermark int64
}

// Follower is a follower as its leader knows it.
type Follower struct {
	ID        int32
	EndOffset int64         // 0 until it has fetched from this leader
	InISR     bool          // the controller may elect it, or may soon
	Lag       time.Duration // since it last had the leader's whole log; at most MaxLag
}

// MaxLag is also the lag of a follower that has never caught up.
const MaxLag = time.Minute

// Replica is a replica as the controller knows it.
type Replica struct {
	ID                  int32
	Alive, InISR, InELR bool
}

// Epoch is the records of one leader epoch in a log.
type Epoch struct {
	Epoch                  int32
	StartOffset, EndOffset int64
}

// End is an epoch, and the offset after its last record.
type End struct {
	Epoch  int32
	Offset int64
}
