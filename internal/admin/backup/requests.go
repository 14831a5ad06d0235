package backup

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	fetchBytes = 8 << 20
	earliest   = -2 // as a timestamp of ListOffsets
	latest     = -1
	consumerID = -1 // a consumer's replica id

	earliestLocal = -4
	lastStable    = math.MinInt64 // stands for latest with read_committed
	remoteWaitMs  = 500           // how long a leader may wait for the remote store
)

// leadership is the leader of a partition in one epoch. All requests name the epoch, so a
// response is never from the log of another one.
type leadership struct {
	partition     event.Partition
	topicID       [16]byte
	broker, epoch int32
	isTiered      bool
}

// errGone is of a partition whose topic was deleted.
var errGone = errors.New("the topic was deleted")

var errThrottled = errors.New("the broker throttles this client")

// leader returns the leader of a log according to the view.
func (c *cluster) leader(l *logCopy) (leadership, error) {
	p := c.view.partition(l.partition, l.topicID)
	switch {
	case p == nil:
		return leadership{}, errGone
	case p.Leader < 0:
		return leadership{}, fmt.Errorf("%s: %w", l.partition, kerr.LeaderNotAvailable)
	}
	return leadership{l.partition, l.topicID, p.Leader, p.LeaderEpoch, l.isTiered}, nil
}

// offset is a log start offset or a high watermark, with the leader epoch in which it held.
type offset struct {
	at    int64
	epoch int32
}

// sample has an offset for each log whose topic still exists.
type sample map[event.Partition]offset

// sample asks all leaders at once for the timestamp earliest or latest.
func (c *cluster) sample(logs []*logCopy, timestamp int64) (sample, error) {
	found := make(sample, len(logs))
	return found, c.persist("listing the offsets of partitions", func() error {
		byLeader := map[int32][]leadership{}
		var failed error
		for _, l := range logs {
			if _, ok := found[l.partition]; ok {
				continue
			}
			switch lead, err := c.leader(l); {
			case err == nil:
				byLeader[lead.broker] = append(byLeader[lead.broker], lead)
			case err != errGone:
				failed = err
			}
		}
		leaders := slices.Sorted(maps.Keys(byLeader))
		parts, errs := make([]sample, len(leaders)), make([]error, len(leaders))
		c.host.Parallel(len(leaders), len(leaders), func(i int) {
			parts[i], errs[i] = c.listOffsets(byLeader[leaders[i]], timestamp)
		})
		for _, part := range parts {
			maps.Copy(found, part)
		}
		return errors.Join(append(errs, failed)...)
	})
}

// listOffsets asks one leader about partitions that are sorted by topic.
func (c *cluster) listOffsets(led []leadership, timestamp int64) (sample, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID = consumerID
	if timestamp == lastStable {
		timestamp, req.IsolationLevel = latest, 1
	}
	epochs := map[event.Partition]int32{}
	for _, lead := range led {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != lead.partition.Topic {
			req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: lead.partition.Topic})
		}
		t, p := &req.Topics[len(req.Topics)-1], kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp, p.CurrentLeaderEpoch = lead.partition.Index, timestamp, lead.epoch
		t.Partitions = append(t.Partitions, p)
		epochs[lead.partition] = lead.epoch
	}
	resp, err := request[*kmsg.ListOffsetsResponse](c, led[0].broker, req)
	if err != nil {
		return nil, err
	}
	found := sample{}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			at := event.Partition{Topic: t.Topic, Index: p.Partition}
			if failed := kerr.ErrorForCode(p.ErrorCode); failed != nil {
				err = fmt.Errorf("%s: %w", at, failed)
				continue
			}
			found[at] = offset{p.Offset, epochs[at]}
		}
	}
	if err == nil && len(found) < len(led) {
		err = fmt.Errorf("broker %d returned %d of %d offsets", led[0].broker, len(found), len(led))
	}
	return found, err
}

// fetch reads batches from an offset on, including those of open transactions. The last batch may
// be incomplete. The result is nil if the broker throttles the client.
func (c *cluster) fetch(lead leadership, from int64, maxBytes int32) (
	*kmsg.FetchResponseTopicPartition, error,
) {
	req := newFetch(maxBytes)
	addToFetch(req, lead, from)
	if lead.isTiered {
		req.MaxWaitMillis, req.MinBytes = remoteWaitMs, 1
	}
	resp, err := c.sendFetch(lead.broker, req)
	if err != nil || len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, err
	}
	p := &resp.Topics[0].Partitions[0]
	return p, kerr.ErrorForCode(p.ErrorCode)
}

// newFetch returns a request that does not wait for records.
func newFetch(maxBytes int32) *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID, req.MaxWaitMillis, req.MinBytes = consumerID, 0, 0
	req.MaxBytes, req.SessionEpoch = maxBytes, -1
	return req
}

func addToFetch(req *kmsg.FetchRequest, lead leadership, from int64) {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != lead.partition.Topic {
		topic := kmsg.NewFetchRequestTopic()
		topic.Topic, topic.TopicID = lead.partition.Topic, lead.topicID
		req.Topics = append(req.Topics, topic)
	}
	topic, part := &req.Topics[len(req.Topics)-1], kmsg.NewFetchRequestTopicPartition()
	part.Partition, part.CurrentLeaderEpoch = lead.partition.Index, lead.epoch
	part.FetchOffset, part.PartitionMaxBytes = from, req.MaxBytes
	topic.Partitions = append(topic.Partitions, part)
}

func (c *cluster) sendFetch(broker int32, req *kmsg.FetchRequest) (*kmsg.FetchResponse, error) {
	resp, err := request[*kmsg.FetchResponse](c, broker, req)
	if err != nil {
		return nil, err
	}
	return resp, kerr.ErrorForCode(resp.ErrorCode)
}

// hasPrefix reports whether the leader's log has records of an epoch up to an end. By the log
// matching property it then has everything before them, too (KIP-101, KIP-320).
func (c *cluster) hasPrefix(lead leadership, epoch int32, end int64) (bool, error) {
	found, err := c.endOfEpoch(lead, epoch)
	return found.epoch == epoch && found.at >= end, err
}

// endOfEpoch returns the leader's last epoch that is not above the given one, and where it ends.
func (c *cluster) endOfEpoch(lead leadership, epoch int32) (offset, error) {
	part := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	part.Partition, part.CurrentLeaderEpoch = lead.partition.Index, lead.epoch
	part.LeaderEpoch = epoch
	topic := kmsg.NewOffsetForLeaderEpochRequestTopic()
	topic.Topic, topic.Partitions = lead.partition.Topic, append(topic.Partitions, part)
	req := kmsg.NewPtrOffsetForLeaderEpochRequest()
	req.ReplicaID, req.Topics = consumerID, append(req.Topics, topic)
	resp, err := request[*kmsg.OffsetForLeaderEpochResponse](c, lead.broker, req)
	if err != nil {
		return offset{}, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return offset{}, errors.New("the OffsetForLeaderEpoch response lacks the partition")
	}
	p := &resp.Topics[0].Partitions[0]
	return offset{p.EndOffset, p.LeaderEpoch}, kerr.ErrorForCode(p.ErrorCode)
}

// hasBatchAt reports whether the leader's log has a batch at an offset. Without one, hasPrefix
// proves nothing: a leader extends an epoch over the records that compaction or retention removed
// after it, although they may be those of a later epoch.
func (c *cluster) hasBatchAt(lead leadership, at int64) (bool, error) {
	got, err := c.fetch(lead, at, 1) // the first batch is always whole
	switch {
	case errors.Is(err, kerr.OffsetOutOfRange):
		return false, nil
	case err != nil:
		return false, c.explain(lead, at, err)
	case got == nil:
		return false, errThrottled
	case len(got.RecordBatches) == 0 && got.HighWatermark <= at:
		return false, errors.New("the new leader's high watermark has not caught up yet")
	case len(got.RecordBatches) == 0:
		return false, c.checkLocal(lead, at, errNoRecords)
	}
	b, _, err := record.Parse(got.RecordBatches)
	return err == nil && b.BaseOffset() <= at, nil
}
