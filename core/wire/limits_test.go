package wire

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func decodeOrFail(t *testing.T, frame []byte) *Request {
	t.Helper()
	msg, err := DecodeRequest(frame)
	if err != nil {
		t.Fatal(err)
	}
	return msg.(*Request)
}

func frameOf(req kmsg.Request, version int16) []byte {
	req.SetVersion(version)
	return AppendRequest(nil, req, 1, "c")
}

// withTags replaces the empty tagged fields at a position with n unknown ones.
func withTags(frame []byte, at, n int) []byte {
	tags := binary.AppendUvarint(nil, uint64(n))
	for i := range n {
		tags = append(binary.AppendUvarint(tags, uint64(100+i)), 0)
	}
	return slices.Concat(frame[:at], tags, frame[at+1:])
}

func TestEveryFlexibleRequestLimitsItsTaggedFields(t *testing.T) {
	const headerTags = 11 // their position after the client id "c"
	for _, a := range APIs {
		if a.Max < a.flexible {
			continue
		}
		frame, limit := frameOf(kmsg.RequestForKey(a.Key), a.Max), LimitsOf(a.Key).Tags
		for _, at := range []int{headerTags, len(frame) - 1} {
			if got := decodeOrFail(t, withTags(frame, at, min(limit, 1000))).Exceeded; got != nil {
				t.Errorf("%s within the limit: %v", a.Name, got)
			}
			want := LimitError{a.Key, "unknown tagged fields", limit + 1, limit}
			if got := decodeOrFail(t, withTags(frame, at, limit+1)).Exceeded; got == nil || *got != want {
				t.Errorf("%s with tags at %d: got %v, want %v", a.Name, at, got, &want)
			}
		}
	}
}

func TestLongNamesCountOnceForEachPartition(t *testing.T) {
	long := strings.Repeat("n", 30_000)
	produce, commit := kmsg.NewPtrProduceRequest(), kmsg.NewPtrOffsetCommitRequest()
	produce.Topics = []kmsg.ProduceRequestTopic{
		{Topic: long, Partitions: make([]kmsg.ProduceRequestTopicPartition, 10_000)},
	}
	commit.Group = long
	commit.Topics = []kmsg.OffsetCommitRequestTopic{
		{Topic: "t", Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 10_000)},
	}
	for _, req := range []kmsg.Request{produce, commit} {
		got := decodeOrFail(t, frameOf(req, 9)).Exceeded
		if got == nil || got.Limit != maxExpanded {
			t.Errorf("%T: %v", req, got)
		}
	}
}

func TestBodiesHaveASizeLimit(t *testing.T) {
	req := kmsg.NewPtrSyncGroupRequest()
	req.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberAssignment: make([]byte, maxBody)}}
	if got := decodeOrFail(t, frameOf(req, 5)).Exceeded; got == nil || got.Limit != maxBody {
		t.Errorf("got %v", got)
	}
}

// Each request covers 100,000 topics with one partition each, which is the worst case for the count.
func TestRequestsOfLargeClustersAreWithinTheLimits(t *testing.T) {
	const n = 100_000
	name := strings.Repeat("n", 249)
	fetch, metadata := kmsg.NewPtrFetchRequest(), kmsg.NewPtrMetadataRequest()
	commit, isr := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewPtrAlterPartitionRequest()
	heartbeat, sync := kmsg.NewPtrConsumerGroupHeartbeatRequest(), kmsg.NewPtrSyncGroupRequest()
	fetch.Topics = slices.Repeat([]kmsg.FetchRequestTopic{
		{Topic: name, Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()}},
	}, n)
	metadata.Topics = slices.Repeat([]kmsg.MetadataRequestTopic{{Topic: &name}}, n)
	commit.Group, commit.MemberID = name[:100], name[:100]
	commit.Topics = slices.Repeat([]kmsg.OffsetCommitRequestTopic{
		{Topic: name[:100], Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 1)},
	}, n)
	isr.Topics = slices.Repeat([]kmsg.AlterPartitionRequestTopic{{
		Partitions: []kmsg.AlterPartitionRequestTopicPartition{
			{NewEpochISR: make([]kmsg.AlterPartitionRequestTopicPartitionNewEpochISR, 5)},
		},
	}}, n)
	heartbeat.SubscribedTopicNames = slices.Repeat([]string{name}, n)
	sync.GroupAssignment = slices.Repeat([]kmsg.SyncGroupRequestGroupAssignment{
		{MemberID: name, MemberAssignment: make([]byte, 30_000)},
	}, 1000)
	for _, frame := range [][]byte{
		frameOf(fetch, 12), frameOf(fetch, 17), frameOf(metadata, 12), frameOf(commit, 9),
		frameOf(isr, 3), frameOf(heartbeat, 1), frameOf(sync, 5),
	} {
		if got := decodeOrFail(t, frame); got.Exceeded != nil || got.Cost <= 0 {
			t.Errorf("%s: cost %d, %v", KeyName(got.Key), got.Cost, got.Exceeded)
		}
	}
	if maxUnmeasuredFetch/4 > LimitsOf(keyFetch).Elements {
		t.Error("a Fetch that is not measured can exceed the limit")
	}
}

// The decoders of Produce and Fetch count for themselves. They skip a few strings and tagged fields.
func TestRequestCostIsKnownBeforeDecoding(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 10))
	eachVersion(func(a *API, version int16) {
		for range 10 {
			req := kmsg.RequestForKey(a.Key)
			randomMessage(r, req, version)
			frame := frameOf(req, version)
			before, after := RequestCost(frame), decodeOrFail(t, frame).Cost
			if before < after || before != after && a.Key > keyFetch {
				t.Fatalf("%s v%d: cost %d before decoding, %d after", a.Name, version, before, after)
			}
		}
	})
}
