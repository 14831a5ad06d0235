package labrule

import (
	"fmt"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
)

// quorum follows the committed records of the metadata log. Brokers act on those, and the
// controller acknowledges them to clients.
type quorum struct {
	end       int64
	lastEpoch int32 // of the record before end
	at        int32 // the quorum's epoch in which end was first known as committed
}

func (r *Runner) metadataLog(node int32) *storage.Log { return r.cluster.Broker(node).Raft().Log() }

func (r *Runner) onMetadataCommitted(node int32, hw int64, epoch int32) {
	if q := &r.quorum; hw > q.end {
		*q = quorum{hw, r.metadataLog(node).EpochAt(hw - 1), epoch}
	}
}

// onQuorumLeader checks the last committed record. A log that has it has all before it.
func (r *Runner) onQuorumLeader(node, epoch int32) {
	q, log := &r.quorum, r.metadataLog(node)
	last := q.end - 1
	if epoch <= q.at || last < log.LogStartOffset() ||
		last < log.LogEndOffset() && log.EpochAt(last) == q.lastEpoch {
		return
	}
	id := event.MetadataPartition.String()
	r.lose(completeness, r.votes[node], Record{id, last, q.lastEpoch, fmt.Sprintf(
		"the record %s@%d was committed, and the new controller, node %d, lacks it", id, last, node)})
}
