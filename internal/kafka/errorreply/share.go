package errorreply

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// isOfSharePartition reports whether a code fails the partitions of a ShareFetch or a
// ShareAcknowledge, and leaves its session open.
func isOfSharePartition(code int16) bool {
	return isAny(code, kerr.NotLeaderForPartition, kerr.FencedLeaderEpoch, kerr.KafkaStorageError,
		kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.TopicAuthorizationFailed,
		kerr.CorruptMessage, kerr.InvalidRecordState)
}

// failShareFetch fails the topic's acknowledgements too. It returns the request for the broker,
// which advances the session and adds all partitions to it, but acquires no records.
func (t Topic) failShareFetch(
	req *kmsg.ShareFetchRequest, failed *kmsg.ShareFetchResponse,
) *kmsg.ShareFetchRequest {
	rest := *req
	rest.MaxWaitMillis, rest.MinBytes, rest.MaxBytes, rest.MaxRecords = 0, 0, 0, 0
	rest.Topics = slices.Clone(req.Topics)
	next := 0 // failed has the topic's elements in the request's order
	for i := range rest.Topics {
		topic := &rest.Topics[i]
		if t != (Topic{}) && t.ID != topic.TopicID {
			continue
		}
		topic.Partitions = slices.Clone(topic.Partitions)
		for j := range topic.Partitions {
			if len(topic.Partitions[j].AcknowledgementBatches) > 0 {
				p := &failed.Topics[next].Partitions[j]
				p.AcknowledgeErrorCode = p.ErrorCode
			}
			topic.Partitions[j].AcknowledgementBatches = nil
		}
		next++
	}
	return &rest
}
