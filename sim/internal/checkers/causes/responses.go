package causes

import (
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/internal/logmodel"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// H3, negative responses: a broker that has led a partition since a request arrived needs a cause
// to return an error, no records, or a divergence.

// leading returns the replica of such a partition, or nil. topicID may be zero.
func (p *process) leading(
	id event.Partition, topicID [16]byte, arrived scheduler.Instant,
) *logmodel.Replica {
	x := p.Model.Names[id]
	if x == nil || x == p.Model.Metadata || topicID != x.TopicID && topicID != [16]byte{} ||
		p.Stopping || p.isImpaired() {
		return nil
	}
	if r := p.Model.Find(p.ID, x); r != nil && r.Role == logmodel.Leading && r.Since < arrived {
		return r
	}
	return nil
}

// checkError takes an error for a request that names a leader epoch, or -1. It waits for the end
// of the turn, because a broker may fail requests before it reports why. hasCause is for the errors
// of one API.
func (p *process) checkError(r *logmodel.Replica, code int16, epoch int32, hasCause bool) {
	switch code {
	case kerr.NotLeaderForPartition.Code, kerr.UnknownTopicOrPartition.Code,
		kerr.UnknownTopicID.Code:
		hasCause = false
	case kerr.FencedLeaderEpoch.Code:
		hasCause = epoch != -1 && epoch < r.Epoch
	case kerr.UnknownLeaderEpoch.Code:
		hasCause = epoch > r.Epoch
	}
	x, since := r.Partition, r.Since
	p.Model.AtEndOfTurn(func() {
		if p.Up() && p.Broker.Failure() == nil && p.leading(x.ID, x.TopicID, since+1) == r {
			p.expect(judge.H3, hasCause, "returned %s for %s, which it leads with the ISR %v",
				kerr.TypedErrorForCode(code).Message, x.ID, r.ISR)
		}
	})
}

func (p *process) onFetched(req *kmsg.FetchRequest, f *api.Fetched, arrived scheduler.Instant) {
	follower, isEmpty := max(req.ReplicaID, req.ReplicaState.ID), true
	for i := range f.Results {
		isEmpty = isEmpty && f.Results[i].RecordsLen == 0 && f.Results[i].ErrorCode == 0
	}
	for i := range f.Results {
		ask, result := &f.Entries[i], &f.Results[i]
		r := p.leading(ask.Partition, ask.TopicID, arrived)
		if r == nil {
			continue
		}
		continuesLog := func() bool {
			return r.LogStart < ask.Offset && ask.Offset <= r.Written && arrived == p.now() &&
				(ask.LastFetchedEpoch < 0 || r.Partition.Cleaned.To == 0 &&
					batchBefore(r, ask.Offset, ask.LastFetchedEpoch) != nil)
		}
		isRepair := min(req.ReplicaID, req.ReplicaState.ID) < -1
		needsWitness := follower < 0 && !isRepair && p.Ledger.IsCoordinated()
		if needsWitness && result.ErrorCode == kerr.OffsetOutOfRange.Code {
			p.expect(judge.H3, !wasReplaced(r, arrived),
				"returned OFFSET_OUT_OF_RANGE for %s, though it had a successor",
				logmodel.RecordName(ask.Partition, ask.Offset))
		}
		switch code := result.ErrorCode; {
		case code == kerr.NotLeaderForPartition.Code && needsWitness &&
			p.now().Sub(arrived) >= witnessTimeout:
			// The offset was out of range, and no witness has confirmed the leader.
		case code == kerr.UnknownLeaderEpoch.Code && follower >= 0 &&
			p.logOf(r).assigned.isNewTo(follower, arrived, p.now()):
			// The leader may have learned of the replica while another partition's read took time.
		case code != 0 && (follower < 0 || p.knowsFollower(r, follower, req.ReplicaState.Epoch)):
			p.checkError(r, code, ask.CurrentLeaderEpoch,
				code != kerr.OffsetOutOfRange.Code || !continuesLog())
		case code != 0 || result.PreferredReadReplica >= 0:
		case result.DivergingEpoch.EndOffset >= 0:
			p.expect(judge.H3, !continuesLog(),
				"returned a diverging epoch for %s, though its log has epoch %d before that",
				logmodel.RecordName(ask.Partition, ask.Offset), ask.LastFetchedEpoch)
		case ask.Coordination.WantsProducers: // without them a follower has not caught up
		case follower >= 0:
			sentAll := f.Ends != nil && f.Ends[i] >= r.Written
			if x := p.logOf(r).followers[follower]; x != nil && ask.Rewinds {
				x.awaitedAt, x.reachedAt = 0, 0 // the leader forgets what it has sent
			}
			p.onFollowerFetch(r, follower, ask.Offset, arrived, f.Ends != nil, sentAll)
		case isEmpty && ask.Offset < result.LastStableOffset:
			p.expect(judge.H3, ask.Offset < max(r.Local(), r.Partition.GaplessFrom()),
				"returned no records for %s, though they are committed",
				logmodel.RecordName(ask.Partition, ask.Offset))
		}
	}
}

// witnessTimeout is how long OFFSET_OUT_OF_RANGE may wait for a witness.
const witnessTimeout = time.Second

// wasReplaced reports whether a cleanly elected successor led before an instant.
func wasReplaced(r *logmodel.Replica, before scheduler.Instant) bool {
	isSuccessor := func(l logmodel.Leadership) bool {
		return l.Epoch > r.Epoch && l.Node != r.Node.ID && l.T < before
	}
	return len(r.Partition.Unclean) == 0 && slices.ContainsFunc(r.Partition.Leaders, isSuccessor)
}

// knowsFollower reports whether a leader's metadata has a follower's replica and broker epoch.
func (p *process) knowsFollower(r *logmodel.Replica, id int32, epoch int64) bool {
	img := p.Broker.Image()
	x, b := r.Partition.In(img), img.Broker(id)
	if x == nil || !x.HasReplica(id) || id == p.ID || b == nil || b.Epoch != epoch {
		return false
	}
	// A leader ignores metadata that is older than the response to its last ISR change.
	led := p.Broker.Replicas().Partition(r.Partition.ID)
	return led == nil || led.PartitionEpoch() <= x.PartitionEpoch
}

// onProduced skips transactions, for which the broker also returns the coordinator's errors.
func (p *process) onProduced(
	req *wire.Produce, resp *kmsg.ProduceResponse, arrived scheduler.Instant,
) {
	for _, topic := range resp.Topics {
		for i := range topic.Partitions {
			code, id := topic.Partitions[i].ErrorCode, event.Partition{Topic: topic.Topic}
			if id.Index = topic.Partitions[i].Partition; code == 0 || req.TransactionalID != nil {
				continue
			}
			if t := p.Broker.Image().TopicByID(topic.TopicID); t != nil {
				id.Topic = t.Name
			}
			r := p.leading(id, topic.TopicID, arrived)
			if r == nil {
				continue
			}
			// A leader also returns NOT_LEADER_OR_FOLLOWER while it rebuilds its producers' state.
			if log := p.Model.Open(r); code != kerr.NotLeaderForPartition.Code ||
				arrived == p.now() && log != nil && !log.IsRebuilding() {
				p.checkError(r, code, -1, p.mayFailProduce(r, req, code, p.now().Sub(arrived)))
			}
		}
	}
}

func (p *process) mayFailProduce(
	r *logmodel.Replica, req *wire.Produce, code int16, took time.Duration,
) bool {
	switch x := r.Partition.In(p.Broker.Image()); {
	case code == kerr.RequestTimedOut.Code:
		return took.Milliseconds() >= int64(req.TimeoutMs)
	case code == kerr.NotEnoughReplicas.Code && x != nil && took == 0:
		return req.Acks == -1 &&
			len(r.ISR) < min(len(x.Replicas), int(p.configOf(r).Long(logmodel.KeyMinISR)))
	}
	return true
}

// onOffsetsListed takes requests for one partition that needed no search. A leader may withhold an
// offset only until its high watermark has reached the start of its epoch (KIP-207).
func (p *process) onOffsetsListed(
	req *kmsg.ListOffsetsRequest, resp *kmsg.ListOffsetsResponse, arrived scheduler.Instant,
) {
	if len(req.Topics) != 1 || len(req.Topics[0].Partitions) != 1 || len(resp.Topics) != 1 {
		return
	}
	ask, code := &req.Topics[0].Partitions[0], resp.Topics[0].Partitions[0].ErrorCode
	id := event.Partition{Topic: req.Topics[0].Topic, Index: ask.Partition}
	if r := p.leading(id, [16]byte{}, arrived); r != nil && code != 0 && arrived == p.now() {
		x := p.Model.ExtentOf(r, false)
		withholds := code == kerr.OffsetNotAvailable.Code || code == kerr.LeaderNotAvailable.Code
		p.checkError(r, code, ask.CurrentLeaderEpoch, !withholds || !x.Known || x.End < x.Began)
	}
}

// onEpochEnds requires an epoch to end between its own batches and those of later epochs.
func (p *process) onEpochEnds(
	req *kmsg.OffsetForLeaderEpochRequest, resp *kmsg.OffsetForLeaderEpochResponse,
	arrived scheduler.Instant,
) {
	for i, topic := range resp.Topics {
		for j, result := range topic.Partitions {
			ask := &req.Topics[i].Partitions[j]
			id := event.Partition{Topic: topic.Topic, Index: result.Partition}
			switch r := p.leading(id, [16]byte{}, arrived); {
			case r == nil:
			case result.ErrorCode != 0:
				p.checkError(r, result.ErrorCode, ask.CurrentLeaderEpoch, true)
			case 0 <= ask.LeaderEpoch && ask.LeaderEpoch < r.Epoch && r.Partition.Cleaned.To == 0:
				at := r.SlotAt(result.EndOffset)
				p.expect(judge.H3, result.EndOffset >= 0 && (result.EndOffset <= r.Local() ||
					(at == len(r.Slots) || r.At(at).Epoch > ask.LeaderEpoch) &&
						(at == 0 || r.At(at-1).Epoch <= ask.LeaderEpoch)),
					"ended epoch %d of %s at %d", ask.LeaderEpoch, id, result.EndOffset)
			}
		}
	}
}
