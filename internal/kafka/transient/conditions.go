package transient

import (
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// condition is a property of a request.
type condition func(kmsg.Request) bool

func since(version int16) condition {
	return func(req kmsg.Request) bool { return req.GetVersion() >= version }
}

func before(version int16) condition { return not(since(version)) }

func not(c condition) condition { return func(req kmsg.Request) bool { return !c(req) } }

func either(a, b condition) condition {
	return func(req kmsg.Request) bool { return a(req) || b(req) }
}

func awaitsReplicas(req kmsg.Request) bool { return req.(*kmsg.ProduceRequest).Acks == -1 }

// addsPartitions reports whether a Produce adds its partitions to a transaction (KIP-890).
func addsPartitions(req kmsg.Request) bool {
	r := req.(*kmsg.ProduceRequest)
	return r.Version >= 12 && r.TransactionID != nil
}

// hasUnprotectedFirstBatch reports whether an idempotent producer begins to write to a partition.
// If only that batch fails, a broker accepts the next one in flight, and the retry is out of order.
// A Produce that adds its partitions is protected: a broker requires it to begin with sequence 0.
func hasUnprotectedFirstBatch(req kmsg.Request) bool {
	produce, ok := req.(*kmsg.ProduceRequest)
	if !ok || addsPartitions(req) {
		return false
	}
	for _, topic := range produce.Topics {
		for _, p := range topic.Partitions {
			var batch kmsg.RecordBatch
			err := batch.ReadFrom(p.Records)
			if err == nil && batch.ProducerID >= 0 && batch.FirstSequence == 0 {
				return true
			}
		}
	}
	return false
}

// needsHighWatermark reports whether a ListOffsets requests no partition's earliest offset.
func needsHighWatermark(req kmsg.Request) bool {
	const earliest, earliestLocal = -2, -4
	return !hasTimestamp(req, func(t int64) bool { return t == earliest || t == earliestLocal })
}

func searchesByTime(req kmsg.Request) bool {
	return !hasTimestamp(req, func(t int64) bool { return t < 0 })
}

func hasTimestamp(req kmsg.Request, is func(int64) bool) bool {
	for _, t := range req.(*kmsg.ListOffsetsRequest).Topics {
		for _, p := range t.Partitions {
			if is(p.Timestamp) {
				return true
			}
		}
	}
	return false
}

func continuesSession(req kmsg.Request) bool { return sessionEpoch(req) > 0 }

func opensSession(req kmsg.Request) bool { return sessionEpoch(req) == 0 }

func sessionEpoch(req kmsg.Request) int32 {
	switch r := req.(type) {
	case *kmsg.FetchRequest:
		return r.SessionEpoch
	case *kmsg.ShareFetchRequest:
		return r.ShareSessionEpoch
	}
	return req.(*kmsg.ShareAcknowledgeRequest).ShareSessionEpoch
}

func hasTopicIDs(req kmsg.Request) bool {
	hasID := func(t kmsg.MetadataRequestTopic) bool { return t.TopicID != [16]byte{} }
	return slices.ContainsFunc(req.(*kmsg.MetadataRequest).Topics, hasID)
}

func requiresStable(req kmsg.Request) bool { return req.(*kmsg.OffsetFetchRequest).RequireStable }

func isTransactional(req kmsg.Request) bool {
	return req.(*kmsg.InitProducerIDRequest).TransactionalID != nil
}

// hasMemberEpoch reports whether a request is from a member that has joined, and does not leave.
func hasMemberEpoch(req kmsg.Request) bool {
	switch r := req.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return r.MemberEpoch > 0
	case *kmsg.ShareGroupHeartbeatRequest:
		return r.MemberEpoch > 0
	case *kmsg.StreamsGroupHeartbeatRequest:
		return r.MemberEpoch > 0
	}
	groups := req.(*kmsg.OffsetFetchRequest).Groups
	lacksMember := func(g kmsg.OffsetFetchRequestGroup) bool {
		return g.MemberID == nil || g.MemberEpoch <= 0
	}
	return len(groups) > 0 && !slices.ContainsFunc(groups, lacksMember)
}

// committer returns the member id of a commit. It is empty if no member of the group commits.
func committer(req kmsg.Request) string {
	if r, ok := req.(*kmsg.OffsetCommitRequest); ok {
		return r.MemberID
	}
	return req.(*kmsg.TxnOffsetCommitRequest).MemberID
}

func isOfMember(req kmsg.Request) bool { return committer(req) != "" }

// classicID matches the end of the ids that a classic group gives its members. Members of the
// other protocols have a UUID without a prefix. A commit has no other sign of its protocol.
var classicID = regexp.MustCompile(`-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

func isOfClassicMember(req kmsg.Request) bool {
	isOld := kmsg.Key(req.Key()) == kmsg.OffsetCommit && req.GetVersion() < 9
	return isOfMember(req) && (isOld || classicID.MatchString(committer(req)))
}

func isOfModernMember(req kmsg.Request) bool { return isOfMember(req) && !isOfClassicMember(req) }
