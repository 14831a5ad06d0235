package serve

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// metadataOf requests topics by name, or all topics if it gets none.
func metadataOf(c *rawConn, topics ...string) *kmsg.MetadataResponse {
	req := &kmsg.MetadataRequest{Version: 12}
	for _, topic := range topics {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	return ask[*kmsg.MetadataResponse](c, req)
}

// outline has the number of brokers, and for each topic of the test its error code and how many of
// its partitions have a leader.
func outline(t *testing.T, resp *kmsg.MetadataResponse) string {
	var words []string
	for _, topic := range resp.Topics {
		led := 0
		for _, p := range topic.Partitions {
			if (p.Leader == -1) != (p.ErrorCode == kerr.LeaderNotAvailable.Code) {
				t.Errorf("%+v", p)
			}
			if p.Leader >= 0 {
				led++
			}
		}
		if !topic.IsInternal {
			words = append(words, fmt.Sprintf("%s:%d:%d/%d", *topic.Topic, topic.ErrorCode, led,
				len(topic.Partitions)))
		}
	}
	slices.Sort(words)
	return fmt.Sprint(len(resp.Brokers), " ", strings.Join(words, " "))
}

func TestMetadataLacksWhatAFaultHides(t *testing.T) {
	c := startRaw(t, 3, nil)
	for _, test := range []struct{ kind, topic, requested, want string }{
		{HideLeader, "", "a", "3 a:0:0/3"},
		{HideLeader, "", "", "3 a:0:0/3 b:0:0/1"},
		{HideLeader, "b", "", "3 a:0:3/3 b:0:0/1"},
		{HideTopic, "", "a b", "3 a:3:0/0 b:3:0/0"},
		{HideTopic, "b", "a b", "3 a:0:3/3 b:3:0/0"},
		{HideTopic, "b", "", "3 a:0:3/3"},
		{HideTopic, "", "", "3 "},
		{HideBroker, "", "b", "2 b:0:0/1"},
		{HideBroker, "b", "", "2 a:0:2/3 b:0:0/1"},
		{HideBrokers, "", "", "0 a:0:0/3 b:0:0/1"},
	} {
		label := c.strike(Fault{Kind: test.kind, Topic: test.topic})
		if got := outline(t, metadataOf(c, strings.Fields(test.requested)...)); got != test.want {
			t.Errorf("%+v: %s", test, got)
		}
		c.wantHits(label, 1)
		if got := outline(t, metadataOf(c)); got != "3 a:0:3/3 b:0:1/1" {
			t.Errorf("after %+v: %s", test, got)
		}
	}
}

func TestHiddenBrokerLooksFencedInEveryResponse(t *testing.T) {
	c := startRaw(t, 3, nil)
	hidden := metadataOf(c, "b").Topics[0].Partitions[0].Leader
	c.strike(Fault{Kind: HideBroker, Count: -1})
	for _, topic := range []string{"b", "a", "__consumer_offsets"} {
		resp := metadataOf(c, topic)
		isHidden := func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == hidden }
		if resp.ControllerID == hidden || slices.ContainsFunc(resp.Brokers, isHidden) {
			t.Errorf("broker %d is in %+v", hidden, resp)
		}
		for _, p := range resp.Topics[0].Partitions {
			if p.Leader == hidden || slices.Contains(p.ISR, hidden) || len(p.Replicas) != 3 ||
				!slices.Equal(p.OfflineReplicas, []int32{hidden}) {
				t.Errorf("%s without broker %d: %+v", topic, hidden, p)
			}
		}
	}
}

func TestHiddenTopicIsUnknownByItsID(t *testing.T) {
	c := startRaw(t, 1, nil)
	id := metadataOf(c, "a").Topics[0].TopicID
	c.strike(Fault{Kind: HideTopic, Topic: "a"})
	req := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{TopicID: id}}}
	got := ask[*kmsg.MetadataResponse](c, req).Topics[0]
	if got.ErrorCode != kerr.UnknownTopicID.Code || got.TopicID != id || got.Topic != nil {
		t.Errorf("%+v", got)
	}
}

func TestOnlyBrokersAreHiddenFromARequestForNoTopic(t *testing.T) {
	c := startRaw(t, 1, nil)
	hits := map[string]int{HideLeader: 0, HideTopic: 0, HideBroker: 1, HideBrokers: 1}
	for kind, want := range hits {
		label := c.strike(Fault{Kind: kind})
		req := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{}}
		if resp := ask[*kmsg.MetadataResponse](c, req); len(resp.Brokers) != 1-want {
			t.Errorf("%s: %+v", kind, resp)
		}
		c.wantHits(label, want)
		must[[]Fault](t)(c.server.Heal(""))
	}
}

func TestStockProducerOutlastsHiddenMetadata(t *testing.T) {
	c := startRaw(t, 3, nil)
	for _, kind := range []string{HideLeader, HideTopic, HideBroker, HideBrokers} {
		label := c.strike(Fault{Kind: kind, Topic: "b"})
		producer := client(t, c.server, kgo.MetadataMinAge(10*time.Millisecond))
		err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "b"}).FirstErr()
		if err != nil {
			t.Errorf("%s: %v", kind, err)
		}
		producer.Close()
		c.wantHits(label, 1)
	}
}
