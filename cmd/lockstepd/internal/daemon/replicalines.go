package daemon

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/replica"
)

func becameFollower(_ *node, e *event.Event) string {
	switch {
	case e.Note == replica.Resuming.String():
		return fmt.Sprintf("the replica of %s is resuming in epoch %d: it is elected, and first "+
			"compares its log with the object store", e.Partition, e.Epoch)
	case e.Peer < 0:
		return fmt.Sprintf("the replica of %s has no leader in epoch %d", e.Partition, e.Epoch)
	}
	return fmt.Sprintf("became follower of broker %d for %s in epoch %d",
		e.Peer, e.Partition, e.Epoch)
}

func brokerImpaired(_ *node, e *event.Event) string {
	if e.Note == replica.CutOff.String() {
		return "this broker is cut off, because a link to or from it makes no progress: it leads " +
			"only the partitions that no other replica can lead"
	}
	if e.Note == replica.MissesMoves.String() {
		return "this broker may have stale metadata, because its link to the controller is " +
			"stalled: it rejects requests for the partitions that the controller has moved"
	}
	if e.Note == replica.StaleMetadata.String() {
		return "this broker has stale metadata, because its disk hangs: it rejects requests for " +
			"all partitions that have another in-sync replica"
	}
	return "this broker is demoted, because its disk hangs: it fetches no records and joins no " +
		"ISR until the disk responds"
}
