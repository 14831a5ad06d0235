package seam

import (
	"errors"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Quorum is the state of the controller quorum.
type Quorum = kmsg.DescribeQuorumResponseTopicPartition

// QuorumRequest asks for the state of the controller quorum.
func QuorumRequest() *kmsg.DescribeQuorumRequest {
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = []kmsg.DescribeQuorumRequestTopic{{
		Topic: event.MetadataPartition.Topic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}},
	}}
	return req
}

// QuorumOf reads the response to a QuorumRequest. errorOf converts an error code and its message;
// nil drops the message.
func QuorumOf(
	resp *kmsg.DescribeQuorumResponse, errorOf func(code int16, message *string) error,
) (*Quorum, error) {
	if errorOf == nil {
		errorOf = func(code int16, _ *string) error { return kerr.ErrorForCode(code) }
	}
	if err := errorOf(resp.ErrorCode, resp.ErrorMessage); err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, errors.New("the DescribeQuorum response lacks the metadata partition")
	}
	q := &resp.Topics[0].Partitions[0]
	return q, errorOf(q.ErrorCode, q.ErrorMessage)
}
