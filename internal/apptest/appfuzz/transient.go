package appfuzz

import (
	"math/rand/v2"
	"slices"

	"github.com/lockstep/lockstep/serve"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// transient is an error that Apache Kafka returns while a leader or a coordinator moves, a replica
// lags or a disk fails.
type transient struct {
	name      string
	isApplied bool // the broker has written the request, and then failed to confirm that
}

var (
	notLeader    = transient{name: "NOT_LEADER_OR_FOLLOWER"}
	storageError = transient{name: "KAFKA_STORAGE_ERROR"}
	loading      = transient{name: "COORDINATOR_LOAD_IN_PROGRESS"}
	moved        = transient{name: "NOT_COORDINATOR"}
	unavailable  = transient{name: "COORDINATOR_NOT_AVAILABLE"}
	// unconfirmed is what a coordinator returns if the replication of its write times out.
	unconfirmed = transient{"COORDINATOR_NOT_AVAILABLE", true}
	concurrent  = transient{name: "CONCURRENT_TRANSACTIONS"}
)

// transients are the errors that seeds draw. None claims a state that the cluster is not in, as
// REBALANCE_IN_PROGRESS or PRODUCER_FENCED would.
var transients = map[kmsg.Key][]transient{
	kmsg.Produce: {
		notLeader, storageError, {name: "NOT_ENOUGH_REPLICAS"},
		{"NOT_ENOUGH_REPLICAS_AFTER_APPEND", true}, {"REQUEST_TIMED_OUT", true},
	},
	kmsg.Fetch:                  {notLeader, storageError},
	kmsg.ListOffsets:            {notLeader},
	kmsg.FindCoordinator:        {unavailable},
	kmsg.OffsetCommit:           {loading, moved, unavailable, unconfirmed},
	kmsg.OffsetFetch:            {loading}, // librdkafka 2.16 hangs after NOT_COORDINATOR
	kmsg.JoinGroup:              {loading, moved, unavailable},
	kmsg.SyncGroup:              {moved, unavailable}, // a loading coordinator starts a rebalance
	kmsg.Heartbeat:              {moved, unavailable}, // a loading coordinator accepts it
	kmsg.ConsumerGroupHeartbeat: {loading, moved, unavailable},
	kmsg.ShareGroupHeartbeat:    {loading, moved, unavailable},
	kmsg.StreamsGroupHeartbeat:  {loading, moved, unavailable},
	kmsg.InitProducerID:         {loading}, // the others need a transactional id
	kmsg.AddPartitionsToTxn:     {loading, moved, unavailable, concurrent},
	kmsg.AddOffsetsToTxn:        {loading, moved, unavailable, concurrent},
	kmsg.TxnOffsetCommit:        {loading, moved, unavailable, unconfirmed},
	kmsg.EndTxn:                 {loading, moved, unavailable, unconfirmed},
}

// harmlessLate are the APIs whose requests may arrive after their own retry. A late OffsetCommit
// would move offsets back, and a late EndTxn of an older client would end its next transaction. No
// application can prevent that.
var harmlessLate = []kmsg.Key{
	kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.OffsetFetch, kmsg.Heartbeat, kmsg.Metadata,
	kmsg.FindCoordinator,
}

// isFairAt reports whether seeds may draw a kind of fault for an API.
func isFairAt(api kmsg.Key, kind string) bool {
	switch kind {
	case serve.FailRequest:
		return transients[api] != nil
	case serve.DelayRequest:
		return slices.Contains(harmlessLate, api)
	}
	return true
}

func drawAimed(r *rand.Rand, api kmsg.Key, kind string) serve.Fault {
	f := serve.Fault{Kind: kind, Client: sender}
	if kind == serve.FailRequest {
		e := transients[api][r.IntN(len(transients[api]))]
		f.Error, f.Applied = e.name, e.isApplied
	}
	if kind == serve.FailRequest || kind == serve.LoseResponse {
		// Once, more often than an application retries, or for all of the fault's duration.
		f.Count = []int{0, 3, 10, -1}[r.IntN(4)]
	}
	return f
}
