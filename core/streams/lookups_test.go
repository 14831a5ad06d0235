package streams

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func mustTopology(t *testing.T, change func(zero, one *Subtopology)) *Topology {
	t.Helper()
	topology, err := TopologyOf(wordCount(change))
	if err != nil {
		t.Fatal(err)
	}
	return topology
}

func TestTopologyNamesItsTopicsAndTheirFirstReaders(t *testing.T) {
	topology := mustTopology(t, func(_, one *Subtopology) { one.SourceTopics = []string{"lines"} })
	if got := topology.Topics(); !slices.Equal(got, []string{"counts", "lines", "words"}) {
		t.Errorf("topics %v", got)
	}
	for topic, want := range map[string]string{"lines": "0", "words": "1", "counts": ""} {
		if id, ok := topology.Reader(topic); id != want || ok != (want != "") {
			t.Errorf("%s is read by %q, want %q", topic, id, want)
		}
	}
}

func TestTopologyKeepsNoUnknownTags(t *testing.T) {
	build := func(tags kmsg.Tags) *Topology {
		return mustTopology(t, func(_, one *Subtopology) {
			one.UnknownTags, one.CopartitionGroups = tags, []joined{{UnknownTags: tags}}
			one.RepartitionSourceTopics[0].UnknownTags = tags
			one.StateChangelogTopics[0].UnknownTags = tags
			one.StateChangelogTopics[0].Configs[0].UnknownTags = tags
		})
	}
	var tags kmsg.Tags
	tags.Set(99, []byte("x"))
	if got := build(tags); !reflect.DeepEqual(got, build(kmsg.Tags{})) {
		t.Errorf("%+v", got)
	}
}

func TestConfiguredTopologyHasATaskForEachInputPartition(t *testing.T) {
	c, err := Configure(mustTopology(t, nil), func(string) int32 { return 2 })
	if err != nil || c.NumTasks() != 4 {
		t.Fatalf("%v, %v", c, err)
	}
	for task, want := range map[Task]bool{
		{"0", 0}: true, {"1", 1}: true, {"0", -1}: false, {"1", 2}: false, {"2", 0}: false,
	} {
		if c.Has(task) != want {
			t.Errorf("%v: want %t", task, want)
		}
	}
}

func TestTopologyAsSaidIsSortedAndHasOnlyTheApplicationsCounts(t *testing.T) {
	said := AsSaid(mustTopology(t, func(zero, one *Subtopology) {
		zero.SourceTopics = []string{"z", "lines", "z"}
		one.RepartitionSourceTopics = []kmsg.TopicInfo{{Topic: "words", NumPartitions: 5}, {Topic: "a"}}
		one.StateChangelogTopics = []kmsg.TopicInfo{{Topic: "y", ReplicationFactor: 3}, {Topic: "x"}}
	}))
	const want = "[{0 0 [lines z] [words] [] []} " +
		"{1 0 [] [] [{a 0 0 []} {words 5 0 []}] [{x 0 0 []} {y 0 3 []}]}]"
	if got := fmt.Sprint(said.Subtopologies); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestTopologyMayReachItsLimitsButNotPassThem(t *testing.T) {
	// The subtopologies are in reverse order, so each pass decides one repartition topic.
	chain := func(length int) *Topology {
		all := make([]Subtopology, length+1)
		all[length].SourceTopics = []string{"lines"}
		for i := range length {
			all[i].RepartitionSourceTopics = []kmsg.TopicInfo{{Topic: fmt.Sprint(i)}}
			all[i+1].RepartitionSinkTopics = []string{fmt.Sprint(i)}
		}
		return &Topology{Subtopologies: all}
	}
	for _, c := range []struct {
		length     int
		partitions int32
		isValid    bool
	}{{maxChain, 1, true}, {maxChain + 1, 1, false}, {0, maxTasks, true}, {0, maxTasks + 1, false}} {
		_, err := Configure(chain(c.length), func(string) int32 { return c.partitions })
		if (err == nil) != c.isValid {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestStatusNamesTheFirstThreeMissingTopics(t *testing.T) {
	for want, sources := range map[string][]string{
		"a, b, c":            {"c", "a", "b", "a"},
		"a, b, c and 1 more": {"d", "c", "b", "a"},
	} {
		topology := mustTopology(t, func(zero, _ *Subtopology) { zero.SourceTopics = sources })
		c, err := Configure(topology, func(string) int32 { return 0 })
		if err != nil || c.Problem.Detail != "source topics are missing: "+want {
			t.Errorf("%v: %+v, %v", sources, c.Problem, err)
		}
	}
}

func TestJoinedTopicsGetTheSamePartitionCount(t *testing.T) {
	for _, c := range []struct {
		words, other int32 // that the application specifies
		want         string
	}{
		{0, 0, "0:2 1:7 2:7 +counts:7 +other:7 +words:7 3"}, // the widest
		{3, 0, "0:2 1:3 2:7 +counts:3 +other:3 +words:3 3"},
		{3, 3, "0:2 1:3 2:7 +counts:3 +other:3 +words:3 3"},
		{3, 4, "2"},
	} {
		topology := mustTopology(t, func(_, one *Subtopology) {
			one.RepartitionSourceTopics = []kmsg.TopicInfo{
				{Topic: "words", NumPartitions: c.words}, {Topic: "other", NumPartitions: c.other},
			}
			one.CopartitionGroups = []joined{{RepartitionSourceTopics: []int16{0, 1}}}
		})
		topology.Subtopologies = append(topology.Subtopologies, Subtopology{
			SubtopologyID: "2", SourceTopics: []string{"wide"}, RepartitionSinkTopics: []string{"other"},
		})
		existing := map[string]int32{"lines": 2, "wide": 7}
		got, err := Configure(topology, func(topic string) int32 { return existing[topic] })
		if err != nil || got.String() != c.want {
			t.Errorf("%+v: %v, %v", c, got, err)
		}
	}
}
