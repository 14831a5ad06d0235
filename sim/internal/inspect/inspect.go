// Package inspect has the interfaces through which checkers see a simulated cluster.
package inspect

import (
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
)

// Observation is an event, with when, where and why.
type Observation struct {
	Seq, Cause uint64
	T          scheduler.Instant
	Node       int32
	Event      *event.Event // valid during Observe only
}

// Inspector is how checkers look into the cluster. What it returns is read at once and not kept.
type Inspector interface {
	// Nodes are the ids of all nodes, up or down.
	Nodes() []int32
	// Image is the committed metadata of a node; nil while it is down or has none yet.
	Image(node int32) *metadata.Image
	// ControllerImage is the metadata as the node's controller wrote it; nil unless it is active.
	ControllerImage(node int32) *metadata.Image
	// Replica is a node's log; nil while the node is down or the log is not open.
	Replica(node int32, p event.Partition) Replica
	// Voters are those that a node counts, by id; nil while it is down.
	Voters(node int32) []int32
	// Files are the names of all files in a directory of a node's disk, sorted, with the directory's, which ends in a slash. Of several disks with
	// a log of that name the topic's is meant, here as below.
	Files(node int32, topicID [16]byte, dir string) []string
	// File is a file's bytes as reads see them; nil if there is none.
	File(node int32, topicID [16]byte, name string) []byte
	// UnixMilli is what a node's wall clock says.
	UnixMilli(node int32) int64
	// Durable is a file's bytes that are there whatever a power loss takes; nil if there are none.
	Durable(node int32, topicID [16]byte, name string) []byte
}

// RetentionTime is the time by which a node's logs delete and compact records. An Inspector need
// not tell it from UnixMilli.
func RetentionTime(i Inspector, node int32) int64 {
	if x, ok := i.(interface{ RetentionTime(node int32) int64 }); ok {
		return x.RetentionTime(node)
	}
	return i.UnixMilli(node)
}

// Replica is what checkers ask of an open log: *storage.Log.
type Replica interface {
	TopicID() [16]byte // zero if it is not known
	LogStartOffset() int64
	HighWatermark() int64
	LogEndOffset() int64
	Epochs() []storage.EpochEntry
	Producers() []storage.ProducerState
	LastStableOffset() int64
	IsRebuilding() bool
	IsTruncating() bool
	IsMoving() bool
}
