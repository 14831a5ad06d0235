package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOffsetFetchMergesRepeatsAndLosesNoPartition(t *testing.T) {
	x := quickGroups(t, 1)
	x.code("commit", x.commit(9, "t", x.topic("t", 3), 7, nil).ErrorCode, nil)
	group := func(id string, partitions ...int32) kmsg.OffsetFetchRequestGroup {
		g := kmsg.OffsetFetchRequestGroup{Group: id, MemberEpoch: -1}
		for _, p := range partitions {
			topic := kmsg.OffsetFetchRequestGroupTopic{Topic: "t", Partitions: []int32{p, p}}
			g.Topics = append(g.Topics, topic)
		}
		return g
	}
	for want, groups := range map[string][]kmsg.OffsetFetchRequestGroup{
		"g: t 1=-1 0=7 2=-1;h: t 0=-1;": {group("g", 1, 0, 1), group("h", 0), group("g", 0, 2)},
		"g: t 1=-1 2=-1;g: t 0=7;":      {group("g", 1), group("g"), group("g", 2), group("g")},
	} {
		var got strings.Builder
		req := &kmsg.OffsetFetchRequest{Version: 9, Groups: groups}
		for _, g := range ask[*kmsg.OffsetFetchResponse](x, req).Groups {
			fmt.Fprint(&got, g.Group, ":")
			for _, topic := range g.Topics {
				fmt.Fprint(&got, " ", topic.Topic)
				for _, p := range topic.Partitions {
					fmt.Fprintf(&got, " %d=%d", p.Partition, p.Offset)
				}
			}
			got.WriteString(";")
		}
		if got.String() != want {
			t.Errorf("got %q, want %q", got.String(), want)
		}
	}
}

func TestShareSessionsHaveALimitOfPartitions(t *testing.T) {
	x := quickShares(t, 1)
	open := func(member string) int16 {
		req := shared(0, "s", [16]byte{1})
		req.MemberID = &member
		req.Topics[0].Partitions = make([]kmsg.ShareFetchRequestTopicPartition, 24_000)
		for i := range req.Topics[0].Partitions {
			req.Topics[0].Partitions[i].Partition = int32(i)
		}
		return ask[*kmsg.ShareFetchResponse](x, req).ErrorCode
	}
	for i := range 20 {
		x.code("within the limit", open(fmt.Sprint(i)), nil)
	}
	x.code("past the limit", open("20"), kerr.ShareSessionLimitReached)
	x.code("a session that replaces the first", open("0"), nil)
}

func TestTopologiesHaveALimitOfTasksAndOfChainedTopics(t *testing.T) {
	x := quickGroups(t, 1)
	x.topic("t", 101)
	wide, deep := streamsJoin("m", "t"), streamsJoin("m", "t")
	deep.Topology.Subtopologies[0].RepartitionSinkTopics = []string{"r1000"}
	for i := 1; i <= 1000; i++ {
		s := kmsg.NewStreamsGroupHeartbeatRequestTopologySubtopology()
		s.SubtopologyID, s.SourceTopics = fmt.Sprintf("%04d", i), []string{"t"}
		wide.Topology.Subtopologies = append(wide.Topology.Subtopologies, s)
		s.SourceTopics, s.RepartitionSinkTopics = nil, []string{fmt.Sprint("r", i-1)}
		s.RepartitionSourceTopics = []kmsg.TopicInfo{{Topic: fmt.Sprint("r", i)}}
		deep.Topology.Subtopologies = append(deep.Topology.Subtopologies, s)
	}
	for want, req := range map[string]*kmsg.StreamsGroupHeartbeatRequest{
		"101101 tasks; the limit is 100000": wide, "more than 100 repartition topics": deep,
	} {
		code, message := topLevelError(ask[*kmsg.StreamsGroupHeartbeatResponse](x, req))
		if x.code(want, code, kerr.StreamsInvalidTopology); !strings.Contains(message, want) {
			t.Errorf("got %q, want %q", message, want)
		}
	}
}
