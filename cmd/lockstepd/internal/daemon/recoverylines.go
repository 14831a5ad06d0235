package daemon

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
)

// The log lines of elections that may lose records, and of the truncations that follow them.

// mostCompleteLog is the note of an UncleanElection event that follows a LogsCompared event.
const mostCompleteLog = "most complete log"

func recoveryWaiting(_ *node, e *event.Event) string {
	return fmt.Sprintf("%s has no leader, because no live replica is known to have all committed "+
		"records: %s. Start the brokers that are down (with an empty disk only if theirs is dead), and "+
		"upgrade those that cannot be queried. To end the wait and "+
		"accept that records may be lost, run lockstepd kafka-leader-election.sh "+
		"--bootstrap-server HOST:PORT --election-type unclean --topic %s --partition %d",
		e.Partition, e.Note, e.Partition.Topic, e.Partition.Index)
}

func logsCompared(_ *node, e *event.Event) string {
	return fmt.Sprintf("%s: elected broker %d after comparing the replicas' logs: %s",
		e.Partition, e.Peer, e.Note)
}

// uncleanElectionLevel hides the event where logsCompared has said all.
func uncleanElectionLevel(_ *node, e *event.Event) level {
	return levelIf(e.Note == mostCompleteLog, levelDebug, levelWarn)
}

func committedSetAside(_ *node, e *event.Event) string {
	if e.Len == 0 {
		return fmt.Sprintf("truncated %s to offset %d for leader %d, after an election that may "+
			"have been unclean; the records may have been committed; %s",
			e.Partition, e.Offset, e.Peer, e.Note)
	}
	return fmt.Sprintf("truncated %s to offset %d, below its high watermark: leader %d lacks %d "+
		"committed records; %s", e.Partition, e.Offset, e.Peer, e.Len, e.Note)
}
