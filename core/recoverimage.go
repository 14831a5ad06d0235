package core

import (
	"slices"

	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
)

// skippedProducerIDs is how many producer ids a recovery skips. The lost end of the metadata log
// may have handed some out, and producers still use them.
const skippedProducerIDs = 1_000_000_000

// replay builds the image of a snapshot and the batches after it. An open metadata transaction at
// the end is left out.
func replay(e *env.Env, id raft.SnapshotID, records [][]byte, batches []byte) (img *metadata.Image,
	err error) {
	quiet := *e
	quiet.Event = event.Discard
	l := metadata.NewLoader(&quiet)
	l.OnFailure(func(failure error) { err = failure })
	l.OnSnapshot(id.EndOffset, id.Epoch, records)
	l.OnCommit(batches, 0)
	return l.Image(), err
}

// recoveredRecords returns the metadata that follows a recovery from img, whose last changes may be
// lost. All brokers are fenced and all partitions are without a leader.
func recoveredRecords(img *metadata.Image, comparesLogs bool) []metadata.Record {
	if invariant.Costly {
		img.CheckSnapshot()
	}
	records := img.Records()
	ids := &metadata.ProducerIdsRecord{BrokerID: -1, BrokerEpoch: -1,
		NextProducerID: img.NextProducerID() + skippedProducerIDs}
	records = slices.DeleteFunc(records, func(r metadata.Record) bool { return r.Key() == ids.Key() })
	for _, r := range records {
		switch r := r.(type) {
		case *metadata.RegisterBrokerRecord:
			r.Fenced, r.InControlledShutdown = true, false
		case *metadata.PartitionRecord:
			r.LeaderEpoch += metadata.RecoveryEpochs
			r.PartitionEpoch += metadata.RecoveryEpochs
			depose(r, comparesLogs, img.Feature(controller.FeatureELR) > 0)
		}
	}
	return append(records, ids)
}

// depose leaves a partition without a leader. The controller then compares the replicas' logs, or
// under Kafka's rule elects the last known leader.
//
// Counter-example to keeping the ISR: a lost record took broker 1 out of it, and the leader
// committed more. The recovered ISR still has 1, which is elected and truncates the others.
func depose(r *metadata.PartitionRecord, comparesLogs, hasELR bool) {
	known := slices.Concat([]int32{r.Leader}, r.LastKnownElr, r.Isr, r.EligibleLeaderReplicas)
	known = slices.DeleteFunc(known, func(id int32) bool { return !slices.Contains(r.Replicas, id) })
	last := known[:min(1, len(known))]
	r.Leader, r.Isr, r.EligibleLeaderReplicas, r.LastKnownElr = metadata.NoLeader, []int32{}, nil, nil
	switch {
	case comparesLogs && len(r.Replicas) > 1:
	case hasELR:
		r.LastKnownElr = last
	default:
		r.Isr = last // without ELR, the ISR's last member is the last known leader
	}
}
