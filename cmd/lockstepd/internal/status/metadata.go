package status

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// readMetadata reads the unfenced brokers and all partitions.
func (s *survey) readMetadata(via *connection) error {
	resp, err := request[*kmsg.MetadataResponse](via, kmsg.NewPtrMetadataRequest())
	if err != nil {
		return err
	}
	s.Cluster, s.topicIDs = cmp.Or(textOf(resp.ClusterID), "without an id"), map[[16]byte]string{}
	for _, b := range resp.Brokers {
		s.Brokers = append(s.Brokers, &Broker{
			ID: b.NodeID, Rack: textOf(b.Rack), Address: addressOf(b.Host, b.Port),
			isFenced: seam.HasNoActiveBroker(resp),
		})
	}
	for _, t := range resp.Topics {
		s.topicIDs[t.TopicID] = textOf(t.Topic)
		s.Totals.Topics++
		for _, p := range t.Partitions {
			s.partitions = append(s.partitions, &partition{
				partitionID: partitionID{textOf(t.Topic), p.Partition},
				leader:      p.Leader, replicas: p.Replicas, isr: p.ISR,
			})
		}
	}
	slices.SortFunc(s.partitions, func(a, b *partition) int { return a.compare(b.partitionID) })
	return nil
}

func textOf(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func (p partitionID) compare(other partitionID) int {
	return cmp.Or(cmp.Compare(p.topic, other.topic), cmp.Compare(p.index, other.index))
}

// partition returns nil for an unknown one.
func (r *Report) partition(id partitionID) *partition {
	if i, found := slices.BinarySearchFunc(r.partitions, id, (*partition).compare); found {
		return r.partitions[i]
	}
	return nil
}

// readFencedBrokers finds none before Kafka 4.0. countReplicas then adds them without an address.
func (s *survey) readFencedBrokers(via *connection) {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeFencedBrokers = true
	resp, err := request[*kmsg.DescribeClusterResponse](via, req)
	if err != nil {
		return
	}
	for _, b := range resp.Brokers {
		if s.broker(b.NodeID) == nil {
			s.Brokers = append(s.Brokers, &Broker{
				ID: b.NodeID, Rack: textOf(b.Rack), Address: addressOf(b.Host, b.Port),
				isFenced: b.IsFenced,
			})
		}
	}
}

func (s *survey) countReplicas() {
	byID := map[int32]*Broker{}
	for _, b := range s.Brokers {
		byID[b.ID] = b
	}
	for _, p := range s.partitions {
		for _, id := range p.replicas {
			if byID[id] == nil {
				byID[id] = &Broker{ID: id, isFenced: true}
			}
			byID[id].Replicas++
			if id == p.leader {
				byID[id].Leaders++
			}
		}
	}
	s.Brokers = slices.AppendSeq(s.Brokers[:0], maps.Values(byID))
	slices.SortFunc(s.Brokers, func(a, b *Broker) int { return cmp.Compare(a.ID, b.ID) })
}

// readMinISRs reads min.insync.replicas of all topics. A cluster of fewer than three brokers needs
// that value only for the topics that lack an in-sync replica.
func (s *survey) readMinISRs(via *connection) {
	var topics []string
	for _, p := range s.partitions {
		if len(p.isr) < len(p.replicas) || len(s.Brokers) >= config.FullReplicas {
			topics = append(topics, p.topic)
		}
	}
	found := map[string]describedConfig{}
	err := eachConfig(via, kmsg.ConfigResourceTypeTopic, slices.Compact(topics), []string{config.KeyMinISR},
		func(topic string, c describedConfig) { found[topic] = c })
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		s.note(config.KeyMinISR + " of some topics: the user lacks DescribeConfigs on them")
	} else if err != nil {
		s.skip(config.KeyMinISR, err)
	}
	for _, p := range s.partitions {
		p.minISR, _ = strconv.Atoi(textOf(found[p.topic].Value)) // 0: unknown
		p.ownMinISR = found[p.topic].Source == kmsg.ConfigSourceDynamicTopicConfig
	}
}

// readChoices reads the file of the first broker that responds, if a topic has too few copies.
func (s *survey) readChoices() {
	hasFlaw := func(c copies) bool { return c.lacksReplicas() || c.hasLowMinISR() }
	if s.usableBrokers() < config.FullReplicas || len(s.links) == 0 ||
		!slices.ContainsFunc(s.copiesOfTopics(), hasFlaw) {
		return
	}
	id := slices.Min(slices.Collect(maps.Keys(s.links)))
	s.choices = map[string]string{}
	err := eachConfig(s.links[id], kmsg.ConfigResourceTypeBroker, []string{strconv.Itoa(int(id))},
		choiceKeys(), func(_ string, c describedConfig) {
			for _, synonym := range c.ConfigSynonyms { // a stored default may hide the file's value
				if synonym.Source == kmsg.ConfigSourceStaticBrokerConfig {
					s.choices[c.Name] = textOf(synonym.Value)
				}
			}
		})
	if err == nil {
		var marks map[string]string
		marks, err = readConfig(s.links[id], kmsg.ConfigResourceTypeBroker, []string{""}, config.KeyMinISRConfirmed)
		if marks[""] == "true" {
			s.choices[config.KeyMinISR] = "1"
		}
	}
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		s.note("whether the brokers' files allow fewer copies: the user lacks DescribeConfigs on " +
			"the cluster")
	} else if err != nil {
		s.skip("whether the brokers' files allow fewer copies", err)
	}
}

type describedConfig = kmsg.DescribeConfigsResponseResourceConfig

// readConfig returns the value of a config by resource. It may return some with an error.
func readConfig(
	via *connection, kind kmsg.ConfigResourceType, names []string, key string,
) (values map[string]string, failure error) {
	values = map[string]string{}
	return values, eachConfig(via, kind, names, []string{key}, func(name string, c describedConfig) {
		values[name] = textOf(c.Value)
	})
}

// eachConfig calls f for some configs of some resources, also if others fail.
func eachConfig(
	via *connection, kind kmsg.ConfigResourceType, names, keys []string,
	f func(resource string, c describedConfig),
) (failure error) {
	for some := range slices.Chunk(names, namesPerRequest) {
		req := kmsg.NewPtrDescribeConfigsRequest()
		req.IncludeSynonyms = kind == kmsg.ConfigResourceTypeBroker
		for _, name := range some {
			req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kind, ResourceName: name, ConfigNames: keys,
			})
		}
		resp, err := request[*kmsg.DescribeConfigsResponse](via, req)
		if err != nil {
			return err
		}
		for _, r := range resp.Resources {
			failure = cmp.Or(failure, kerr.ErrorForCode(r.ErrorCode))
			for _, c := range r.Configs {
				f(r.ResourceName, c)
			}
		}
	}
	return failure
}

// readOffsetsReplicas looks ahead for a cluster that has never had a group. It reports no failure,
// because such a cluster may never need one.
func (s *survey) readOffsetsReplicas() {
	if s.partition(partitionID{config.ConsumerOffsets, 0}) != nil || len(s.Unchecked) > 0 {
		return
	}
	for id, link := range s.links { // any broker will do
		name := strconv.Itoa(int(id))
		values, _ := readConfig(link, kmsg.ConfigResourceTypeBroker, []string{name}, config.KeyOffsetsReplicas)
		s.offsetsReplicas, _ = strconv.Atoi(values[name]) // 0: unknown
		return
	}
}

func (s *survey) readReassignments(via *connection) {
	if s.noController != nil {
		return
	}
	req := kmsg.NewPtrListPartitionReassignmentsRequest()
	req.TimeoutMillis = int32(min(s.Timeout.Milliseconds(), int64(req.TimeoutMillis)))
	resp, err := request[*kmsg.ListPartitionReassignmentsResponse](via, req)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		s.skip("reassignments", err)
		return
	}
	for _, t := range resp.Topics {
		for _, moving := range t.Partitions {
			if p := s.partition(partitionID{t.Topic, moving.Partition}); p != nil {
				p.adding, p.removing = moving.AddingReplicas, moving.RemovingReplicas
			}
		}
	}
}

func (s *survey) measureReassignments() {
	sizeOn := func(id int32, p *partition) int64 {
		if b := s.broker(id); b != nil {
			return b.sizes[p.partitionID]
		}
		return 0
	}
	for _, p := range s.partitions {
		if len(p.adding)+len(p.removing) == 0 {
			continue
		}
		size := sizeOn(p.leader, p)
		move := Reassignment{
			Partition: p.String(), Copied: size, Size: size,
			Adding: append([]int32{}, p.adding...), Removing: append([]int32{}, p.removing...),
		}
		for _, id := range p.adding {
			move.Copied = min(move.Copied, sizeOn(id, p))
		}
		s.Reassignments = append(s.Reassignments, move)
	}
}

// findHiddenTopics counts the topics that are on a disk, and that ACLs omit from the metadata.
func (s *survey) findHiddenTopics(via *connection) {
	unlisted := map[string]bool{}
	for _, b := range s.Brokers {
		for id := range b.sizes {
			if s.partition(id) == nil {
				unlisted[id.topic] = true
			}
		}
	}
	hidden := 0
	for some := range slices.Chunk(slices.Collect(maps.Keys(unlisted)), namesPerRequest) {
		req := kmsg.NewPtrMetadataRequest()
		req.AllowAutoTopicCreation = false
		for _, name := range some {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
		resp, err := request[*kmsg.MetadataResponse](via, req)
		if err != nil {
			s.skip("topics that the metadata does not list", err)
			return
		}
		for _, t := range resp.Topics { // the others are new, or were deleted
			if t.ErrorCode == kerr.TopicAuthorizationFailed.Code {
				hidden++
			}
		}
	}
	if hidden > 0 {
		s.note(fmt.Sprintf("%s: the user lacks Describe on them", count(hidden, "hidden topic")))
	}
}
