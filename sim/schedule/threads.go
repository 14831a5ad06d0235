package schedule

import (
	"strconv"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
)

// The streams group of a run that has one.
const (
	StreamsGroup = "threads"
	StreamsInput = "threads-repartition" // which the brokers create
	// StreamsChangelog is the topic for the state of its tasks, if they have any.
	StreamsChangelog = "threads-changelog"
	StreamsTasks     = 4
	MaxThreads       = 8
)

// ThreadName is what a member of the streams group is called.
func ThreadName(i int) string { return "k" + strconv.Itoa(i) }

// HomeOf is the partition of __consumer_offsets that has the records of a group.
func (o *Options) HomeOf(group string) event.Partition {
	return event.Partition{Topic: config.ConsumerOffsets, Index: coordinator.PartitionFor(group, o.Offsets.Partitions)}
}
