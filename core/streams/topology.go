package streams

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Topology is what the members of a group run, as one of them said it; subtopologies are in order
// of their ids. It is not changed.
type Topology struct {
	Epoch         int32
	Subtopologies []Subtopology

	readers map[string]string // for Reader, which fills it on its first call
}

// Subtopology is a part of a topology that runs by itself: there is a task for each partition of
// its input.
type Subtopology = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology

// TopologyOf is the topology that a request names, or why it makes no sense.
func TopologyOf(said *kmsg.StreamsGroupHeartbeatRequestTopology) (*Topology, error) {
	t := &Topology{Epoch: said.Epoch, Subtopologies: withoutTags(said.Subtopologies)}
	slices.SortFunc(t.Subtopologies, compareSubtopologies)
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		if i > 0 && t.Subtopologies[i-1].SubtopologyID == s.SubtopologyID {
			return nil, fmt.Errorf("subtopology %s is defined twice", s.SubtopologyID)
		}
		if err := checkSubtopology(s); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// withoutTags returns a copy without unknown tagged fields. They have no meaning here, and each
// would keep its whole message in memory.
func withoutTags(all []Subtopology) []Subtopology {
	all = slices.Clone(all)
	for i := range all {
		s := &all[i]
		s.UnknownTags = kmsg.Tags{}
		s.StateChangelogTopics = topicsWithoutTags(s.StateChangelogTopics)
		s.RepartitionSourceTopics = topicsWithoutTags(s.RepartitionSourceTopics)
		s.CopartitionGroups = slices.Clone(s.CopartitionGroups)
		for j := range s.CopartitionGroups {
			s.CopartitionGroups[j].UnknownTags = kmsg.Tags{}
		}
	}
	return all
}

func topicsWithoutTags(all []kmsg.TopicInfo) []kmsg.TopicInfo {
	all = slices.Clone(all)
	for i := range all {
		t := &all[i]
		t.UnknownTags = kmsg.Tags{}
		t.Configs = slices.Clone(t.Configs)
		for j := range t.Configs {
			t.Configs[j].UnknownTags = kmsg.Tags{}
		}
	}
	return all
}

func compareSubtopologies(a, b Subtopology) int {
	return strings.Compare(a.SubtopologyID, b.SubtopologyID)
}

func checkSubtopology(s *Subtopology) error {
	if len(s.SourceTopics)+len(s.RepartitionSourceTopics) == 0 {
		return fmt.Errorf("subtopology %s has no source topic", s.SubtopologyID)
	}
	for _, t := range s.StateChangelogTopics {
		if t.NumPartitions != 0 {
			return fmt.Errorf("changelog topic %s must not specify a partition count, but "+
				"specifies %d",
				t.Topic, t.NumPartitions)
		}
	}
	for _, t := range s.RepartitionSourceTopics {
		if t.NumPartitions < 0 {
			return fmt.Errorf("repartition topic %s has the invalid partition count %d", t.Topic, t.NumPartitions)
		}
	}
	for _, g := range s.CopartitionGroups {
		if !areIndexes(g.SourceTopics, len(s.SourceTopics)) ||
			!areIndexes(g.RepartitionSourceTopics, len(s.RepartitionSourceTopics)) {
			return fmt.Errorf(
				"a copartition group of subtopology %s has a topic index that is out of range", s.SubtopologyID,
			)
		}
	}
	return nil
}

func areIndexes(indexes []int16, n int) bool {
	return !slices.ContainsFunc(indexes, func(i int16) bool { return i < 0 || int(i) >= n })
}

// Equal reports whether two topologies are the same in all that is said about them.
func (t *Topology) Equal(o *Topology) bool { return bytes.Equal(t.AppendTo(nil), o.AppendTo(nil)) }

// Topics are the names of all topics that the topology needs, sorted, each once.
func (t *Topology) Topics() (names []string) {
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		names = append(names, s.SourceTopics...)
		for _, internal := range [][]kmsg.TopicInfo{s.RepartitionSourceTopics, s.StateChangelogTopics} {
			for _, topic := range internal {
				names = append(names, topic.Topic)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Reader is the id of the subtopology that reads a topic.
func (t *Topology) Reader(topic string) (id string, ok bool) {
	if t.readers == nil {
		t.readers = map[string]string{}
		for i := range slices.Backward(t.Subtopologies) { // the first reader wins
			for _, source := range sourcesOf(&t.Subtopologies[i]) {
				t.readers[source] = t.Subtopologies[i].SubtopologyID
			}
		}
	}
	id, ok = t.readers[topic]
	return id, ok
}

// sourcesOf are the topics that a subtopology reads, also those that other subtopologies write.
func sourcesOf(s *Subtopology) []string {
	sources := slices.Clone(s.SourceTopics)
	for _, t := range s.RepartitionSourceTopics {
		sources = append(sources, t.Topic)
	}
	return sources
}

// AppendTo appends the topology as Kafka's StreamsGroupTopologyValue has it. That is as a request
// has it, so kmsg writes and reads it there.
func (t *Topology) AppendTo(v []byte) []byte {
	req := kmsg.NewStreamsGroupHeartbeatRequest()
	before := len(req.AppendTo(nil)) - bytesAfterTopology
	req.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Epoch: t.Epoch, Subtopologies: t.Subtopologies,
	}
	frame := req.AppendTo(nil)
	return append(v, frame[before:len(frame)-bytesAfterTopology]...)
}

// ReadTopology reads what AppendTo has written; ok is false if it is not that.
func ReadTopology(value []byte) (t *Topology, ok bool) {
	req := kmsg.NewStreamsGroupHeartbeatRequest()
	empty := req.AppendTo(nil)
	before, after := empty[:len(empty)-bytesAfterTopology-1], empty[len(empty)-bytesAfterTopology:]
	isThere := []byte{1}
	if req.ReadFrom(slices.Concat(before, isThere, value, after)) != nil || req.Topology == nil {
		return nil, false
	}
	subtopologies := withoutTags(req.Topology.Subtopologies)
	return &Topology{Epoch: req.Topology.Epoch, Subtopologies: subtopologies}, true
}

// bytesAfterTopology are those of an empty request behind its topology: eight fields that are null,
// one that is false, and no tags.
const bytesAfterTopology = 10
