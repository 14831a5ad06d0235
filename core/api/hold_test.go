package api_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// askAll sends requests one behind the other, as a client does that waits for nothing, and returns their answers.
func askAll(x *client, reqs ...kmsg.Request) (resps []kmsg.Response) {
	x.Helper()
	first := x.sent
	for _, req := range reqs {
		x.send(req)
	}
	for i, req := range reqs {
		resps = append(resps, x.next(req, first+int32(i)))
	}
	return resps
}

func createRequest(topic string, partitions int32, factor int16) *kmsg.CreateTopicsRequest {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, 10_000
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = topic, partitions, factor
	req.Topics = append(req.Topics, t)
	return req
}

func listRequest(topic string, partition int32) *kmsg.ListOffsetsRequest {
	req := kmsg.NewPtrListOffsetsRequest()
	req.Version, req.ReplicaID = 7, -1
	t := kmsg.NewListOffsetsRequestTopic()
	t.Topic = topic
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp = partition, -1
	t.Partitions = append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	return req
}

func metadataOf(topic string) *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	req.Version = 12
	t := kmsg.NewMetadataRequestTopic()
	t.Topic = &topic
	req.Topics = append(req.Topics, t)
	return req
}

// A client that CreateTopics has told of a topic can use it at once, whichever broker it asks next.
func TestNewTopicServesTheNextRequest(t *testing.T) {
	c := start(t, 3)
	var clients []*client
	for id := int32(1); id <= 3; id++ {
		clients = append(clients, c.dial(id, clientPort))
	}
	for i := range 30 {
		topic := string(rune('a'+i%26)) + string(rune('a'+i/26))
		x := clients[i%3]
		x.code("create", ask[*kmsg.CreateTopicsResponse](x, createRequest(topic, 3, 1)).Topics[0].ErrorCode, nil)
		told := ask[*kmsg.MetadataResponse](clients[(i+1)%3], metadataOf(topic)).Topics[0]
		x.code("metadata of "+topic, told.ErrorCode, nil)
		for _, p := range told.Partitions {
			leader := clients[p.Leader-1]
			resps := askAll(leader, listRequest(topic, p.Partition), produceRequest(9, -1, topic, [16]byte{}, p.Partition, plain("x")), listRequest(topic, p.Partition))
			x.code("end of "+topic, resps[0].(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode, nil)
			x.code("produce to "+topic, resps[1].(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode, nil)
		}
	}
}

func TestNewPartitionServesTheNextRequest(t *testing.T) {
	c := start(t, 3)
	x := c.client()
	x.topic("grows", 1)
	for count := int32(2); count <= 12; count++ {
		req := kmsg.NewPtrCreatePartitionsRequest()
		req.Version, req.TimeoutMillis = 3, 10_000
		more := kmsg.NewCreatePartitionsRequestTopic()
		more.Topic, more.Count = "grows", count
		req.Topics = append(req.Topics, more)
		x.code("more partitions", ask[*kmsg.CreatePartitionsResponse](x, req).Topics[0].ErrorCode, nil)
		for _, p := range ask[*kmsg.MetadataResponse](x, metadataOf("grows")).Topics[0].Partitions {
			leader := c.dial(p.Leader, clientPort)
			leader.code("end", ask[*kmsg.ListOffsetsResponse](leader, listRequest("grows", p.Partition)).Topics[0].Partitions[0].ErrorCode, nil)
		}
	}
}

func TestTopicThatIsNoneIsRefusedSoon(t *testing.T) {
	c := start(t, 3, "auto.create.topics.enable=false")
	for id := int32(1); id <= 3; id++ {
		x := c.dial(id, clientPort)
		began := c.world.Now()
		x.code("metadata", ask[*kmsg.MetadataResponse](x, metadataOf("none")).Topics[0].ErrorCode, kerr.UnknownTopicOrPartition)
		x.code("end", ask[*kmsg.ListOffsetsResponse](x, listRequest("none", 0)).Topics[0].Partitions[0].ErrorCode, kerr.UnknownTopicOrPartition)
		if took := c.world.Now().Sub(began); took > 50_000_000 {
			t.Errorf("node %d took %v", id, took)
		}
	}
}

// A broker that has just lost its controller cannot know that a topic is none: its successor may have created it.
func TestNewsWaitForTheNextController(t *testing.T) {
	c := start(t, 3, "auto.create.topics.enable=false")
	asked, gone := c.follower(), c.active()
	x := c.dial(asked.id, clientPort)
	gone.loop.Kill()
	gone.host.Crash(false)
	c.until("nobody leads the quorum", func() bool {
		leader, _ := asked.broker.Raft().LeaderAndEpoch()
		return leader < 0
	})
	x.code("metadata", ask[*kmsg.MetadataResponse](x, metadataOf("none")).Topics[0].ErrorCode, kerr.UnknownTopicOrPartition)
	if leader, _ := asked.broker.Raft().LeaderAndEpoch(); leader < 0 {
		t.Error("it answered before it knew the next controller")
	}
}

func TestAGroupStartsANewPartitionAtZeroWithTheNextRequest(t *testing.T) {
	c := start(t, 3, "offsets.topic.num.partitions=3")
	x := c.dial(c.active().id, clientPort)
	id := x.topic("grows", 1)
	for i, group := range []string{"a", "b", "c"} { // each has another coordinator
		coordinator := x.awaitCoordinator(0, group)
		home := c.dial(coordinator, clientPort)
		commit := commitRequest(8, "grows", id, 7, nil)
		commit.Group = group
		c.until("the group has committed", func() bool {
			return ask[*kmsg.OffsetCommitResponse](home, commit).Topics[0].Partitions[0].ErrorCode == 0
		})
		if from := c.active(); from.id != coordinator { // its metadata lags
			const lag = 100 * time.Millisecond
			c.net.SetDelay(from.host.Name(), c.nodes[coordinator-1].host.Name(), lag, lag)
		}
		added := int32(i + 1)
		grow := kmsg.NewPtrCreatePartitionsRequest()
		grow.Version, grow.TimeoutMillis = 3, 10_000
		grow.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: "grows", Count: added + 1}}
		x.code("grow", ask[*kmsg.CreatePartitionsResponse](x, grow).Topics[0].ErrorCode, nil)
		fetch := kmsg.NewPtrOffsetFetchRequest()
		fetch.Version, fetch.Group = 7, group
		for index, want := range []int64{0, -1} {
			asked := []int32{added + int32(index)}
			fetch.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: "grows", Partitions: asked}}
			got := ask[*kmsg.OffsetFetchResponse](home, fetch).Topics[0].Partitions[0]
			if got.Offset != want {
				t.Errorf("group %s: %+v, want offset %d", group, got, want)
			}
		}
		c.net.HealAll()
	}
}
