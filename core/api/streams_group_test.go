package api_test

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsJoin is how a member joins group app whose topology reads a topic, and keeps a state if
// there are names of changelogs.
func streamsJoin(member, topic string, changelogs ...string) *kmsg.StreamsGroupHeartbeatRequest {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.RebalanceTimeoutMillis = 1, "app", member, 1000
	req.ProcessID = kmsg.StringPtr(member)
	sub := kmsg.NewStreamsGroupHeartbeatRequestTopologySubtopology()
	sub.SubtopologyID, sub.SourceTopics = "0", []string{topic}
	for _, name := range changelogs {
		sub.StateChangelogTopics = append(sub.StateChangelogTopics, kmsg.TopicInfo{
			Topic: name, Configs: []kmsg.TopicInfoConfig{{Key: "cleanup.policy", Value: "compact"}},
		})
	}
	req.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{sub},
	}
	return req
}

// A broker makes the topics that an application needs, shares its tasks, and tells of them.
func TestStreamsGroupHasItsTopicsMade(t *testing.T) {
	c := start(
		t, 1, "offsets.topic.replication.factor=1", "group.streams.initial.rebalance.delay.ms=0",
	)
	x := c.client()
	x.topic("lines", 3)
	join := streamsJoin("m", "lines", "s-changelog")
	var told *kmsg.StreamsGroupHeartbeatResponse
	x.until("the member has its tasks", func() bool {
		ask[*kmsg.FindCoordinatorResponse](
			x, &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"app"}},
		)
		told = ask[*kmsg.StreamsGroupHeartbeatResponse](x, join)
		return told.ErrorCode == 0 && len(told.ActiveTasks) == 1 &&
			len(told.ActiveTasks[0].Partitions) == 3
	})
	image := c.nodes[0].broker.Image()
	if v, _ := image.ConfigValue(
		int8(kmsg.ConfigResourceTypeTopic), "s-changelog", "cleanup.policy",
	); v != "compact" || len(image.Topic("s-changelog").Partitions) != 3 {
		t.Errorf("the changelog has cleanup.policy %q", v)
	}
	g := ask[*kmsg.StreamsGroupDescribeResponse](
		x, &kmsg.StreamsGroupDescribeRequest{Version: 1, Groups: []string{"app"}},
	).Groups[0]
	if g.State != "Stable" || len(g.Members) != 1 ||
		g.Topology.Subtopologies[0].StateChangelogTopics[0].NumPartitions != 3 {
		t.Errorf("described as %+v", g)
	}
	list := &kmsg.ListGroupsRequest{Version: 5, TypesFilter: []string{"streams"}}
	if groups := ask[*kmsg.ListGroupsResponse](
		x, list,
	).Groups; len(groups) != 1 || groups[0].GroupState != "Stable" {
		t.Errorf("listed as %+v", groups)
	}
}

func TestStreamsGroupsNeedTheirFeature(t *testing.T) {
	c := start(t, 1, "offsets.topic.replication.factor=1")
	x := c.client()
	x.topic("lines", 1)
	c.code("downgrade", ask[*kmsg.UpdateFeaturesResponse](
		x, updateFeature("streams.version", 0, 2),
	).ErrorCode, nil)
	join := streamsJoin("m", "lines")
	x.until("streams groups are off", func() bool {
		return ask[*kmsg.StreamsGroupHeartbeatResponse](x, join).ErrorCode == kerr.UnsupportedVersion.Code
	})
	c.code("upgrade", ask[*kmsg.UpdateFeaturesResponse](
		x, updateFeature("streams.version", 1, 1),
	).ErrorCode, nil)
	x.until("streams groups are on", func() bool {
		return ask[*kmsg.StreamsGroupHeartbeatResponse](x, join).ErrorCode != kerr.UnsupportedVersion.Code
	})
}

// A client that may read all but not create is told so, and nothing is created.
func TestInternalTopicsAreMadeWithTheClientsRights(t *testing.T) {
	c := start(t, 1, authorized, "offsets.topic.replication.factor=1")
	admin := c.admin()
	admin.topic("lines", 1)
	x := c.clientWith(clientPort, "Read Group app", "Describe Topic lines", "Describe Topic mine")
	var told *kmsg.StreamsGroupHeartbeatResponse
	x.until("the group answers", func() bool {
		ask[*kmsg.FindCoordinatorResponse](
			admin, &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"app"}},
		)
		told = ask[*kmsg.StreamsGroupHeartbeatResponse](x, streamsJoin("m", "lines", "mine"))
		return told.ErrorCode == 0
	})
	said := false
	for _, s := range told.Status {
		said = said || strings.Contains(s.StatusDetail, "not authorized to create mine")
	}
	if !said || c.nodes[0].broker.Image().Topic("mine") != nil {
		t.Errorf("status %+v", told.Status)
	}
	for _, topic := range []string{"__consumer_offsets", "no/topic"} {
		resp := ask[*kmsg.StreamsGroupHeartbeatResponse](admin, streamsJoin("n", topic))
		c.code(topic, resp.ErrorCode, kerr.StreamsInvalidTopology)
		if !strings.Contains(*resp.ErrorMessage, topic) {
			t.Errorf("the client is not told that it cannot use %s: %s", topic, *resp.ErrorMessage)
		}
	}
}

func TestMemberLearnsWhyATopicWasNotCreatedButNoStaleReason(t *testing.T) {
	x := start(t, 1, "offsets.topic.replication.factor=1").client()
	x.topic("lines", 1)
	join := streamsJoin("m", "lines", "mine")
	join.Topology.Subtopologies[0].StateChangelogTopics[0].ReplicationFactor = 3
	find := &kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"app"}}
	isTold := func() (is bool) {
		ask[*kmsg.FindCoordinatorResponse](x, find)
		for _, s := range ask[*kmsg.StreamsGroupHeartbeatResponse](x, join).Status {
			is = is || strings.Contains(s.StatusDetail, "could not be created: mine (")
		}
		return is
	}
	for range 2 {
		x.until("the member learns the reason", func() bool { x.wait(time.Second); return isTold() })
		if x.wait(time.Minute); isTold() {
			t.Fatal("the reason outlasts a minute")
		}
	}
}
