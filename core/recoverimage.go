package core

import (
	"slices"

	"github.com/lockstep/lockstep/core/controller"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
)

// skippedProducerIDs is how many producer ids a recovery skips. The lost end of the metadata log may
// have handed some out, and producers still use them.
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
func recoveredRecords(img *metadata.Image) []metadata.Record {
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
			if img.Feature(controller.FeatureELR) > 0 {
				forgetISR(r)
			}
			r.Leader = metadata.NoLeader
		}
	}
	return append(records, ids)
}

// forgetISR empties the ISR and the ELR, so that the controller compares the replicas' logs.
//
// Counter-example without it: a lost record took broker 1 out of the ISR, and the leader committed
// more. The recovered ISR still has 1, which is elected and truncates the others.
func forgetISR(r *metadata.PartitionRecord) {
	known := slices.Concat([]int32{r.Leader}, r.LastKnownElr, r.Isr, r.EligibleLeaderReplicas)
	if at := slices.IndexFunc(known, func(id int32) bool { return id >= 0 }); at >= 0 {
		r.LastKnownElr = known[at : at+1]
	}
	r.Isr, r.EligibleLeaderReplicas = []int32{}, nil
}
