package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumerGroup is a group of the classic or the consumer protocol. Fields of type any are nil
// where the classic protocol has no value.
type consumerGroup struct {
	id, state, assignor string // state is Dead if the group does not exist
	coordinator         kadm.BrokerDetail
	epoch, targetEpoch  any
	members             []groupMember
	committed           map[topicPartition]kadm.Offset // after fetchOffsets
}

type groupMember struct {
	id, instanceID, clientID, host string
	assigned, target               []topicPartition
	epoch, upgraded                any
}

// awaitCoordinators repeats a request while a group coordinator is not ready. On a new cluster,
// the first request for a group only triggers the creation of __consumer_offsets.
func awaitCoordinators[T any](
	ctx context.Context, request func(context.Context) (T, error),
) (T, error) {
	for {
		result, err := request(ctx)
		if !errors.Is(err, kerr.CoordinatorNotAvailable) && !errors.Is(err, kerr.NotCoordinator) &&
			!errors.Is(err, kerr.CoordinatorLoadInProgress) {
			return result, err
		}
		select {
		case <-ctx.Done():
			return result, err
		case <-time.After(reconnectAfter):
		}
	}
}

// lookUpGroups describes the selected groups, in their order.
func (t *groupsTool) lookUpGroups(ctx context.Context) (all []*consumerGroup, err error) {
	for batch := range slices.Chunk(t.groups, resourcesPerRequest) {
		modern, modernErr := t.admin.DescribeConsumerGroups(ctx, batch...)
		classic, err := t.admin.DescribeGroups(ctx, batch...)
		if err != nil {
			return nil, err
		}
		for _, id := range batch {
			switch g, found := modern[id]; {
			case found && g.Err == nil:
				all = append(all, modernGroup(&g))
			case errors.Is(classic[id].Err, kerr.GroupIDNotFound) || classic[id].State == "Dead":
				if modernErr != nil { // DescribeGroups does not find groups of the consumer protocol
					return nil, modernErr
				}
				all = append(all, &consumerGroup{id: id, state: "Dead"})
			case classic[id].Err != nil:
				return nil, fmt.Errorf("group %s: %w", id, classic[id].Err)
			default:
				all = append(all, classicGroup(new(classic[id])))
			}
		}
	}
	return all, nil
}

func modernGroup(d *kadm.DescribedConsumerGroup) *consumerGroup {
	g := &consumerGroup{
		id: d.Group, state: d.State, assignor: d.AssignorName, coordinator: d.Coordinator,
		epoch: d.Epoch, targetEpoch: d.AssignmentEpoch,
	}
	for _, m := range d.Members {
		g.members = append(g.members, groupMember{
			id: m.MemberID, instanceID: orElse(m.InstanceID, ""), clientID: m.ClientID,
			host: m.ClientHost, assigned: flatten(m.Assignment), target: flatten(m.TargetAssignment),
			epoch: m.MemberEpoch, upgraded: m.MemberType != 0,
		})
	}
	return g
}

func classicGroup(d *kadm.DescribedGroup) *consumerGroup {
	g := &consumerGroup{id: d.Group, state: d.State, assignor: d.Protocol, coordinator: d.Coordinator}
	for _, m := range d.Members {
		var assigned kadm.TopicsSet
		if assignment, ok := m.Assigned.AsConsumer(); ok {
			for _, topic := range assignment.Topics {
				assigned.Add(topic.Topic, topic.Partitions...)
			}
		}
		g.members = append(g.members, groupMember{
			id: m.MemberID, instanceID: orElse(m.InstanceID, ""), clientID: m.ClientID,
			host: m.ClientHost, assigned: flatten(assigned),
		})
	}
	return g
}

func flatten(set kadm.TopicsSet) (all []topicPartition) {
	set.Each(func(topic string, index int32) { all = append(all, topicPartition{topic, index}) })
	slices.SortFunc(all, topicPartition.compare)
	return all
}

// fetchOffsets fills in the committed offsets of groups, with few requests.
func (t *groupsTool) fetchOffsets(ctx context.Context, groups []*consumerGroup) error {
	for batch := range slices.Chunk(groups, offsetGroupsPerRequest) {
		var ids []string
		for _, g := range batch {
			ids = append(ids, g.id)
		}
		fetched := t.admin.FetchManyOffsets(ctx, ids...)
		for _, g := range batch {
			r := fetched[g.id]
			if err := cmp.Or(r.Err, r.Fetched.Error()); err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
				return fmt.Errorf("offsets of group %s: %w", g.id, err)
			}
			g.committed = map[topicPartition]kadm.Offset{}
			r.Fetched.Each(func(o kadm.OffsetResponse) {
				if o.At >= 0 {
					g.committed[topicPartition{o.Topic, o.Partition}] = o.Offset
				}
			})
		}
	}
	return nil
}

// sortedKeys returns the partitions of a map in order.
func sortedKeys[V any](of map[topicPartition]V) []topicPartition {
	return slices.SortedFunc(maps.Keys(of), topicPartition.compare)
}

// namedPartitions returns the partitions that --topic names, sorted. All of them exist.
func (t *groupsTool) namedPartitions(ctx context.Context) ([]topicPartition, error) {
	var set kadm.TopicsSet
	for _, arg := range t.topics {
		name, list, hasList := strings.Cut(arg, ":")
		topics, err := t.admin.ListTopicsWithInternal(ctx, name)
		if err = cmp.Or(err, topics[name].Err); err != nil {
			return nil, fmt.Errorf("--topic %s: %w", arg, err)
		}
		if !hasList {
			set.Add(name, topics[name].Partitions.Numbers()...)
			continue
		}
		for text := range strings.SplitSeq(list, ",") {
			index, err := strconv.ParseInt(strings.TrimSpace(text), 10, 32)
			if _, exists := topics[name].Partitions[int32(index)]; err != nil || !exists {
				return nil, fmt.Errorf("--topic %s: %q is not a partition; the topic has 0 to %d",
					arg, text, len(topics[name].Partitions)-1)
			}
			set.Add(name, int32(index))
		}
	}
	return flatten(set), nil
}

// withLeader returns those of the partitions that exist and have a leader. The client would retry
// a request for any other partition until the timeout.
func (t *groupsTool) withLeader(
	ctx context.Context, partitions []topicPartition,
) ([]topicPartition, error) {
	var set kadm.TopicsSet
	for _, p := range partitions {
		set.Add(p.topic, p.index)
	}
	if len(set) == 0 {
		return nil, nil
	}
	topics, err := t.admin.ListTopicsWithInternal(ctx, set.Topics()...)
	return slices.DeleteFunc(slices.Clone(partitions), func(p topicPartition) bool {
		detail, exists := topics[p.topic].Partitions[p.index]
		return !exists || detail.Leader < 0
	}), err
}

// Timestamps with a special meaning in ListOffsets.
const (
	latestOffset   = -1
	earliestOffset = -2
)

// listOffsets returns the offset for a timestamp in each partition, or -1 if no record is that new.
func listOffsets(
	ctx context.Context, client *kgo.Client, partitions []topicPartition, timestamp int64,
) (offsets map[topicPartition]int64, err error) {
	offsets = map[topicPartition]int64{}
	if len(partitions) == 0 {
		return offsets, nil
	}
	req := kmsg.NewPtrListOffsetsRequest()
	for _, p := range slices.SortedFunc(slices.Values(partitions), topicPartition.compare) {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.topic {
			req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: p.topic})
		}
		x := kmsg.NewListOffsetsRequestTopicPartition()
		x.Partition, x.Timestamp = p.index, timestamp
		last := &req.Topics[len(req.Topics)-1]
		last.Partitions = append(last.Partitions, x)
	}
	var cause error
	for _, shard := range client.RequestSharded(ctx, req) {
		if shard.Err != nil {
			cause = shard.Err
			continue
		}
		for _, topic := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
			for _, p := range topic.Partitions {
				if p.ErrorCode == 0 {
					offsets[topicPartition{topic.Topic, p.Partition}] = p.Offset
				}
				cause = cmp.Or(cause, kerr.ErrorForCode(p.ErrorCode))
			}
		}
	}
	for _, p := range partitions {
		if _, ok := offsets[p]; !ok {
			return offsets, fmt.Errorf("partition %s: %w", p, cmp.Or(cause, error(kerr.UnknownServerError)))
		}
	}
	return offsets, nil
}
