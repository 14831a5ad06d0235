package transient

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ofMemberState are the errors after which a client rejoins or retries with a newer epoch.
var ofMemberState = []string{rebalancing, oldGeneration, staleMemberEpoch, fencedMemberEpoch}

// retriableInKafka are errors whose exceptions Kafka marks as retriable, although kerr does not.
var retriableInKafka = []string{concurrent, noShareSession, wrongShareEpoch}

func TestTableCoversTheAPIsOfProducersAndConsumers(t *testing.T) {
	want := []kmsg.Key{
		kmsg.Produce, kmsg.Fetch, kmsg.ListOffsets, kmsg.Metadata, kmsg.OffsetCommit,
		kmsg.OffsetFetch, kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.Heartbeat, kmsg.LeaveGroup,
		kmsg.SyncGroup, kmsg.InitProducerID, kmsg.OffsetForLeaderEpoch, kmsg.AddPartitionsToTxn,
		kmsg.AddOffsetsToTxn, kmsg.EndTxn, kmsg.TxnOffsetCommit, kmsg.ConsumerGroupHeartbeat,
		kmsg.ShareGroupHeartbeat, kmsg.ShareFetch, kmsg.ShareAcknowledge,
		kmsg.StreamsGroupHeartbeat,
	}
	if !slices.Equal(APIs(), want) {
		t.Errorf("%v, want %v", APIs(), want)
	}
}

// sample returns a request with one element in each array, as a broker would decode it.
func sample(t *testing.T, api kmsg.Key, version int16) kmsg.Request {
	sent, req := errorreply.Sample(api), api.Request()
	sent.SetVersion(version)
	if req.SetVersion(version); req.ReadFrom(sent.AppendTo(nil)) != nil {
		t.Fatalf("%s/%d is malformed", api.Name(), version)
	}
	return req
}

func TestEachEntryIsARetriableErrorThatTheResponseCanCarry(t *testing.T) {
	for _, api := range APIs() {
		versions, _ := wire.Lookup(api.Int16())
		for i, e := range Of(api) {
			parsed, err := errorreply.ParseError(e.Name)
			if err != nil || errorreply.ErrorName(parsed.Code) != e.Name ||
				slices.Index(Of(api), e) < i {
				t.Fatalf("%s: %+v is misspelled or repeated", api.Name(), e)
			}
			isNamed := slices.Contains(slices.Concat(ofMemberState, retriableInKafka), e.Name)
			if !kerr.IsRetriable(parsed) && !isNamed {
				t.Errorf("%s: %s is not retriable", api.Name(), e.Name)
			}
			for version := versions.Min; version <= versions.Max; version++ {
				req := sample(t, api, version)
				Fits(req, e.Name, e.IsApplied) // panics if a condition is of another API
				if errorreply.New(req, parsed.Code) == nil {
					t.Errorf("%s/%d cannot carry %s", api.Name(), version, e.Name)
				}
			}
		}
	}
}

func produce(version, acks int16, sequence int32, transactionalID *string) kmsg.Request {
	batch := kmsg.RecordBatch{Length: 49, Magic: 2, ProducerID: 1, FirstSequence: sequence}
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: batch.AppendTo(nil)}}
	return &kmsg.ProduceRequest{
		Version: version, Acks: acks, TransactionID: transactionalID,
		Topics: []kmsg.ProduceRequestTopic{{Partitions: partitions}},
	}
}

func listOffsets(version int16, timestamp int64, epoch int32) kmsg.Request {
	p := kmsg.ListOffsetsRequestTopicPartition{Timestamp: timestamp, CurrentLeaderEpoch: epoch}
	topics := []kmsg.ListOffsetsRequestTopic{
		{Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}},
	}
	return &kmsg.ListOffsetsRequest{Version: version, Topics: topics}
}

func TestErrorFitsOnlyRequestsThatKafkaFailsWithIt(t *testing.T) {
	const (
		classic    = "app-0b0c1c2e-8f0d-4a5e-9c3b-5d6e7f801234"
		modern     = "C9s8nLrQRx-l0mY7Zk1abQ"
		fewISR     = "NOT_ENOUGH_REPLICAS"
		noWater    = "OFFSET_NOT_AVAILABLE"
		unstable   = "UNSTABLE_OFFSET_COMMIT"
		notInTable = "MESSAGE_TOO_LARGE"
	)
	id := kmsg.StringPtr("id")
	commit := func(version int16, member string) kmsg.Request {
		return &kmsg.OffsetCommitRequest{Version: version, MemberID: member}
	}
	txnCommit := func(version int16, member string) kmsg.Request {
		return &kmsg.TxnOffsetCommitRequest{Version: version, MemberID: member}
	}
	offsetFetch := func(member *string) kmsg.Request {
		groups := []kmsg.OffsetFetchRequestGroup{{MemberID: member, MemberEpoch: 1}}
		return &kmsg.OffsetFetchRequest{Version: 9, Groups: groups}
	}
	byID := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{TopicID: [16]byte{1}}}}
	for i, c := range []struct {
		Error
		fits, spared kmsg.Request
	}{
		{Error{fewISR, false}, produce(9, -1, 1, nil), produce(9, 1, 1, nil)},
		{Error{fewISR, false}, produce(12, -1, 0, id), produce(11, -1, 0, id)},
		{Error{fewISR, true}, produce(9, -1, 0, nil), produce(9, 1, 0, nil)},
		{Error{notLeader, false}, produce(9, 1, 1, nil), produce(12, -1, 0, nil)},
		{Error{notLeader, true}, produce(9, -1, 0, nil), produce(9, 1, 1, nil)},
		{Error{notInTable, false}, produce(9, 1, 1, nil), produce(9, 1, 0, nil)},
		{Error{storageError, false}, produce(4, 1, 1, nil), produce(3, 1, 1, nil)},
		{Error{concurrent, false}, produce(12, -1, 0, id), produce(12, -1, 1, nil)},
		{
			Error{storageError, false}, &kmsg.FetchRequest{Version: 6},
			&kmsg.FetchRequest{Version: 5},
		},
		{Error{noWater, false}, listOffsets(5, -1, 0), listOffsets(5, -2, 0)},
		{Error{noLeader, false}, listOffsets(4, -1, 0), listOffsets(5, -1, 0)},
		{Error{"REQUEST_TIMED_OUT", false}, listOffsets(5, 1, 0), listOffsets(5, -1, 0)},
		{Error{oldLeaderEpoch, false}, listOffsets(4, -1, -1), listOffsets(3, -1, -1)},
		{Error{unknownTopicID, false}, byID, &kmsg.MetadataRequest{}},
		{Error{rebalancing, false}, commit(9, classic), commit(9, modern)},
		{Error{oldGeneration, false}, commit(8, modern), commit(8, "")},
		{Error{staleMemberEpoch, false}, commit(9, modern), commit(9, classic)},
		{Error{oldGeneration, false}, txnCommit(5, modern), txnCommit(6, modern)},
		{Error{oldGeneration, false}, txnCommit(6, classic), txnCommit(5, "")},
		{Error{staleMemberEpoch, false}, offsetFetch(id), offsetFetch(nil)},
		{Error{unstable, false}, &kmsg.OffsetFetchRequest{RequireStable: true}, offsetFetch(nil)},
		{
			Error{fencedMemberEpoch, false}, &kmsg.ConsumerGroupHeartbeatRequest{MemberEpoch: 1},
			&kmsg.ConsumerGroupHeartbeatRequest{MemberEpoch: -1},
		},
		{
			Error{noShareSession, false}, &kmsg.ShareFetchRequest{ShareSessionEpoch: 1},
			&kmsg.ShareFetchRequest{},
		},
		{
			Error{moved, false}, &kmsg.InitProducerIDRequest{TransactionalID: id},
			&kmsg.InitProducerIDRequest{},
		},
	} {
		fits, spared := Fits(c.fits, c.Name, c.IsApplied), Fits(c.spared, c.Name, c.IsApplied)
		if !fits || spared {
			t.Errorf("case %d, %+v: Fits returns %v and %v", i, c.Error, fits, spared)
		}
	}
}
