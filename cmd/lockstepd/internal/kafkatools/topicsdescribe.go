package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// topicPartition names a partition.
type topicPartition struct {
	topic string
	index int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

func (p topicPartition) compare(other topicPartition) int {
	return cmp.Or(strings.Compare(p.topic, other.topic), cmp.Compare(p.index, other.index))
}

// partitionHealth is what the filters of --describe look at.
type partitionHealth struct {
	hasLeader             bool
	replicas, isr, minISR int // replicas does not count those that a reassignment adds
}

type partitionFilter struct {
	flag, help string
	matches    func(partitionHealth) bool
}

func partitionFilters() []partitionFilter {
	return []partitionFilter{
		{"under-replicated-partitions", "with a replica outside the ISR",
			func(p partitionHealth) bool { return p.isr < p.replicas }},
		{"unavailable-partitions", "without a leader",
			func(p partitionHealth) bool { return !p.hasLeader }},
		{"under-min-isr-partitions", "whose ISR is smaller than min.insync.replicas",
			func(p partitionHealth) bool { return !p.hasLeader || p.isr < p.minISR }},
		{"at-min-isr-partitions", "whose ISR has exactly min.insync.replicas members",
			func(p partitionHealth) bool { return p.isr == p.minISR }},
	}
}

// topicDetails is what --describe prints in addition to a Metadata response.
type topicDetails struct {
	live          map[int32]bool
	configs       map[string][]configEntry
	reassignments kadm.ListPartitionReassignmentsResponses
	elr           map[topicPartition][2]string // eligible leader replicas, and the last known ones
}

func (t *topicsTool) describe(
	ctx context.Context, client *kgo.Client, found *kmsg.MetadataResponse,
) error {
	details, err := t.details(ctx, client, found)
	if err != nil {
		return err
	}
	filters := slices.DeleteFunc(partitionFilters(), func(f partitionFilter) bool {
		return !t.has(f.flag)
	})
	for _, topic := range found.Topics {
		slices.SortFunc(topic.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int {
			return cmp.Compare(a.Partition, b.Partition)
		})
		if len(filters) == 0 {
			t.printTopic(&topic, details)
		}
		for _, p := range topic.Partitions {
			health := details.health(*topic.Topic, &p)
			matches := func(f partitionFilter) bool { return f.matches(health) }
			if !t.has("topics-with-overrides") &&
				(len(filters) == 0 || slices.ContainsFunc(filters, matches)) {
				t.printPartition(*topic.Topic, &p, details)
			}
		}
	}
	return nil
}

// details omits what the user has no permission for, unless a filter depends on it.
func (t *topicsTool) details(
	ctx context.Context, client *kgo.Client, found *kmsg.MetadataResponse,
) (*topicDetails, error) {
	d := &topicDetails{live: map[int32]bool{}, configs: map[string][]configEntry{}}
	for _, b := range found.Brokers {
		d.live[b.NodeID] = true
	}
	var names []string
	var partitions kadm.TopicsSet
	for _, topic := range found.Topics {
		names = append(names, *topic.Topic)
		for _, p := range topic.Partitions {
			partitions.Add(*topic.Topic, p.Partition)
		}
	}
	resources, err := describeConfigs(ctx, client, kmsg.ConfigResourceTypeTopic, names)
	if err != nil {
		return nil, err
	}
	needed := t.has("under-min-isr-partitions", "at-min-isr-partitions", "topics-with-overrides")
	for _, r := range resources {
		err := responseError(r.ErrorCode, r.ErrorMessage)
		if err == nil {
			d.configs[r.ResourceName] = r.Configs
		} else if needed || !errors.Is(err, kerr.TopicAuthorizationFailed) {
			return nil, fmt.Errorf("%s: %w", r.ResourceName, err)
		}
	}
	d.reassignments = listReassignments(ctx, client, partitions)
	d.elr = eligibleLeaders(ctx, client, names)
	return d, nil
}

// listReassignments returns nothing on failure. It needs a permission on the cluster and an active
// controller, and an operator describes topics most urgently when there is none.
func listReassignments(
	ctx context.Context, client *kgo.Client, of kadm.TopicsSet,
) kadm.ListPartitionReassignmentsResponses {
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	found, _ := kadm.NewClient(client).ListPartitionReassignments(ctx, of)
	return found
}

// eligibleLeaders lacks the partitions for which the request fails, as it does on older brokers.
func eligibleLeaders(
	ctx context.Context, client *kgo.Client, topics []string,
) map[topicPartition][2]string {
	elr := map[topicPartition][2]string{}
	for batch := range slices.Chunk(topics, resourcesPerRequest) {
		req := kmsg.NewPtrDescribeTopicPartitionsRequest()
		for _, name := range batch {
			req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
		}
		for {
			resp, err := req.RequestWith(ctx, client)
			if err != nil {
				return elr
			}
			for _, topic := range resp.Topics {
				for _, p := range topic.Partitions {
					elr[topicPartition{orElse(topic.Topic, ""), p.Partition}] =
						[2]string{event.IDs(p.EligibleLeaderReplicas), event.IDs(p.LastKnownELR)}
				}
			}
			next := resp.NextCursor
			if next == nil {
				break
			}
			req.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{
				Topic: next.Topic, Partition: next.Partition,
			}
		}
	}
	return elr
}

func (d *topicDetails) health(topic string, p *kmsg.MetadataResponseTopicPartition) partitionHealth {
	h := partitionHealth{hasLeader: d.live[p.Leader], replicas: len(p.Replicas), isr: len(p.ISR)}
	for _, id := range d.reassignments[topic][p.Partition].AddingReplicas {
		if slices.Contains(p.Replicas, id) {
			h.replicas--
		}
	}
	for _, c := range d.configs[topic] {
		if c.Name == "min.insync.replicas" {
			h.minISR, _ = strconv.Atoi(orElse(c.Value, "")) // the broker has validated it
		}
	}
	return h
}

func (t *topicsTool) printTopic(topic *kmsg.MetadataResponseTopic, d *topicDetails) {
	var overrides []string
	for _, c := range d.configs[*topic.Topic] {
		if c.Source != kmsg.ConfigSourceDefaultConfig {
			overrides = append(overrides, c.Name+"="+orElse(c.Value, "null"))
		}
	}
	if len(overrides) == 0 && t.has("topics-with-overrides") {
		return
	}
	if _, permitted := d.configs[*topic.Topic]; !permitted {
		overrides = []string{"N/A"}
	}
	replicas := 0
	if len(topic.Partitions) > 0 {
		replicas = d.health(*topic.Topic, &topic.Partitions[0]).replicas
	}
	printf(t.stdout, "Topic: %s\tTopicId: %s\tPartitionCount: %d\tReplicationFactor: %d\tConfigs: %s\n",
		*topic.Topic, formatUUID(topic.TopicID), len(topic.Partitions), replicas,
		strings.Join(overrides, ","))
}

func (t *topicsTool) printPartition(
	topic string, p *kmsg.MetadataResponseTopicPartition, d *topicDetails,
) {
	leader := "none"
	if p.Leader >= 0 {
		leader = fmt.Sprint(p.Leader)
	}
	printf(t.stdout, "\tTopic: %s\tPartition: %d\tLeader: %s\tReplicas: %s\tIsr: %s",
		topic, p.Partition, leader, event.IDs(p.Replicas), event.IDs(p.ISR))
	if r, ok := d.reassignments[topic][p.Partition]; ok {
		printf(t.stdout, "\tAdding Replicas: %s\tRemoving Replicas: %s",
			event.IDs(r.AddingReplicas), event.IDs(r.RemovingReplicas))
	}
	elr, known := d.elr[topicPartition{topic, p.Partition}]
	if !known {
		elr = [2]string{"N/A", "N/A"}
	}
	printf(t.stdout, "\tElr: %s\tLastKnownElr: %s\n", elr[0], elr[1])
}
