package recording

import (
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/lockstep/lockstep/sim/trace"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The recorder adds these events about consumer groups to those of the trace. Host is the member.
const (
	partitionAssigned = "partition-assigned" // the member begins to fetch Partition
	partitionRevoked  = "partition-revoked"  // the member stops fetching Partition
	offsetCommitted   = "offset-committed"   // Peer, the coordinator, accepted Offset; Note: group
)

// commitKey identifies an OffsetCommit request until its response is sent.
type commitKey struct{ member, coordinator, correlationID int32 }

// Owned records a change of a member's assignment.
func (r *recorder) Owned(member, partition int, yes bool, t scheduler.Instant) {
	r.Watch.Owned(member, partition, yes, t)
	o := &r.schedule.Options
	e := trace.Entry{
		T: t, Kind: partitionRevoked, Node: schedule.MemberNode(o, member),
		Peer: -1, Offset: -1, Epoch: -1,
	}
	if yes {
		e.Kind = partitionAssigned
	}
	for _, topic := range o.Topics {
		if partition < topic.Partitions {
			e.Partition = event.Partition{Topic: topic.Name, Index: int32(partition)}.String()
			r.Trace(&e)
			return
		}
		partition -= topic.Partitions
	}
}

// seeCommit reads committed offsets from the OffsetCommit frames that hosts send. An offset counts
// when the coordinator sends a response without an error, even if the member never receives it.
func (r *recorder) seeCommit(e *trace.Entry, frame []byte) {
	switch {
	case !strings.HasPrefix(e.Note, "OffsetCommit "):
	case strings.Contains(e.Note, " request "):
		r.seeCommitRequest(e, frame)
	default:
		r.seeCommitResponse(e, frame)
	}
}

func (r *recorder) seeCommitRequest(e *trace.Entry, frame []byte) {
	// The decoded strings may point into the frame, which is valid only during this call.
	msg, err := wire.DecodeRequest(append([]byte(nil), frame...))
	if err != nil {
		return
	}
	req := msg.(*wire.Request)
	if body, ok := req.Body.(*kmsg.OffsetCommitRequest); ok {
		r.commits[commitKey{e.Node, e.Peer, req.CorrelationID}] = body
	}
}

func (r *recorder) seeCommitResponse(e *trace.Entry, frame []byte) {
	msg, err := wire.DecodeResponse(frame)
	if err != nil {
		return
	}
	resp := msg.(*wire.Response)
	key := commitKey{e.Peer, e.Node, resp.CorrelationID}
	req := r.commits[key]
	delete(r.commits, key)
	body, ok := resp.Body.(*kmsg.OffsetCommitResponse)
	if req == nil || !ok {
		return
	}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			partition := event.Partition{Topic: t.Topic, Index: p.Partition}
			if accepts(body, partition) {
				r.Trace(&trace.Entry{
					T: e.T, Kind: offsetCommitted, Node: e.Peer, Peer: e.Node, Epoch: -1,
					Partition: partition.String(), Offset: p.Offset, Note: req.Group,
				})
			}
		}
	}
}

func accepts(resp *kmsg.OffsetCommitResponse, partition event.Partition) bool {
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if t.Topic == partition.Topic && p.Partition == partition.Index {
				return p.ErrorCode == 0
			}
		}
	}
	return false
}
