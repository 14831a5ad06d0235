package osseam

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/raft"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	retryAfter  = 100 * time.Millisecond
	retryFor    = 2 * time.Minute
	fetchBytes  = 8 << 20
	readerOfAll = -1 // a consumer's replica id
)

// metadataTopic and metadataTopicID are what Kafka calls the metadata log in requests.
const metadataTopic = "__cluster_metadata"

var metadataTopicID = [16]byte{15: 1}

// Credentials reads users' credentials out of the metadata log, which only controllers serve: no other request answers more than that a
// user has some. client is of a broker, which knows where the controllers are; opts are how to log in to those.
func Credentials(ctx context.Context, client *kgo.Client, opts []kgo.Opt) func() ([]metadata.Record, error) {
	return func() ([]metadata.Record, error) {
		ctx, cancel := context.WithTimeout(ctx, retryFor)
		defer cancel()
		for {
			records, err := readCredentials(ctx, client, opts)
			if err == nil || isHopeless(err) || ctx.Err() != nil {
				return records, err
			}
			time.Sleep(retryAfter) // the controller may have changed
		}
	}
}

func readCredentials(ctx context.Context, client *kgo.Client, opts []kgo.Opt) (records []metadata.Record, err error) {
	q, address, err := findController(ctx, client)
	if err != nil {
		return nil, fmt.Errorf("finding the active controller: %w", err)
	}
	controller, err := kgo.NewClient(append(slices.Clone(opts), kgo.SeedBrokers(address), kgo.RequestRetries(1))...)
	if err != nil {
		return nil, err
	}
	defer controller.Close()
	r := &metadataReader{leader: controller.SeedBrokers()[0], epoch: q.LeaderEpoch, loader: metadata.NewLoader(&env.Env{Event: event.Discard})}
	r.loader.OnFailure(func(err error) { r.failure = err })
	if err := r.read(ctx, q.HighWatermark); err != nil {
		return nil, fmt.Errorf("fetching the metadata from the controller on %s, which only "+
			"brokers and super users may do (--controller-config has the credentials): %w", address, err)
	}
	for _, m := range r.loader.Image().Records() {
		if m.Key() == metadata.KeyUserScramCredential || m.Key() == metadata.KeyDelegationToken {
			records = append(records, m)
		}
	}
	return records, nil
}

// findController asks for the leader of the quorum, and where it listens.
func findController(ctx context.Context, client *kgo.Client) (*kmsg.DescribeQuorumResponseTopicPartition, string, error) {
	resp, err := seam.QuorumRequest().RequestWith(ctx, client)
	if err != nil {
		return nil, "", err
	}
	q, err := seam.QuorumOf(resp, nil)
	if err != nil {
		return nil, "", err
	}
	for _, n := range resp.Nodes {
		if n.NodeID == q.LeaderID && len(n.Listeners) > 0 {
			l := n.Listeners[0]
			return q, net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port))), nil
		}
	}
	return nil, "", fmt.Errorf("controller %d does not report its endpoint", q.LeaderID)
}

// metadataReader reads the metadata log as an observer does that counts for nothing.
type metadataReader struct {
	leader  *kgo.Broker
	epoch   int32 // of the leader
	next    int64
	last    int32 // epoch of the record before next
	loader  *metadata.Loader
	failure error
}

func (r *metadataReader) read(ctx context.Context, end int64) error {
	for r.next < end && r.failure == nil {
		p, err := r.fetch(ctx)
		if err != nil {
			return err
		}
		if p.SnapshotID.EndOffset > 0 {
			if err := r.readSnapshot(ctx, p.SnapshotID.EndOffset, p.SnapshotID.Epoch); err != nil {
				return err
			}
			continue
		}
		r.loader.OnCommit(p.RecordBatches, 0)
		if at := r.loader.Image().Offset(); at > r.next {
			r.next, r.last = at, r.loader.Image().Epoch()
		} else if r.failure == nil {
			return errors.New("the controller returned no records")
		}
	}
	return r.failure
}

func (r *metadataReader) fetch(ctx context.Context) (*kmsg.FetchResponseTopicPartition, error) {
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID, req.ReplicaState.ID, req.MaxWaitMillis, req.MinBytes, req.MaxBytes, req.SessionEpoch = readerOfAll, readerOfAll, 0, 0, fetchBytes, -1
	topic, part := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	part.FetchOffset, part.CurrentLeaderEpoch, part.LastFetchedEpoch, part.PartitionMaxBytes = r.next, r.epoch, r.last, fetchBytes
	topic.Topic, topic.TopicID, topic.Partitions = metadataTopic, metadataTopicID, append(topic.Partitions, part)
	req.Topics = append(req.Topics, topic)
	answer, err := r.leader.Request(ctx, req)
	if err != nil {
		return nil, err
	}
	resp := answer.(*kmsg.FetchResponse)
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, errors.New("the response lacks the metadata log")
	}
	p := &resp.Topics[0].Partitions[0]
	return p, kerr.ErrorForCode(p.ErrorCode)
}

// readSnapshot takes the snapshot that stands for the log up to an offset.
func (r *metadataReader) readSnapshot(ctx context.Context, end int64, epoch int32) error {
	var content []byte
	for size := int64(1); int64(len(content)) < size; {
		req := kmsg.NewPtrFetchSnapshotRequest()
		req.ReplicaID, req.MaxBytes = readerOfAll, fetchBytes
		topic, part := kmsg.NewFetchSnapshotRequestTopic(), kmsg.NewFetchSnapshotRequestTopicPartition()
		part.CurrentLeaderEpoch, part.Position = r.epoch, int64(len(content))
		part.SnapshotID.EndOffset, part.SnapshotID.Epoch = end, epoch
		topic.Topic, topic.Partitions = metadataTopic, append(topic.Partitions, part)
		req.Topics = append(req.Topics, topic)
		answer, err := r.leader.Request(ctx, req)
		if err != nil {
			return err
		}
		resp := answer.(*kmsg.FetchSnapshotResponse)
		if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
			return err
		}
		if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
			return errors.New("the response lacks the snapshot")
		}
		p := &resp.Topics[0].Partitions[0]
		if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
			return err
		}
		if len(p.Bytes) == 0 {
			return errors.New("the controller returned no bytes of its snapshot")
		}
		size, content = p.Size, append(content, p.Bytes...)
	}
	records, err := raft.ParseSnapshot(content)
	if err != nil {
		return err
	}
	r.loader.OnSnapshot(end, epoch, records)
	r.next, r.last = end, epoch
	return r.failure
}
