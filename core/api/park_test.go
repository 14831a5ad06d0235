package api_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestMetadataWaitsOnlyForACrashedLeaderWhateverTheSoftware(t *testing.T) {
	for _, software := range []string{"kgo", "apache-kafka-java", "librdkafka"} {
		c := start(t, 3, "broker.fast.failover.enable=true")
		c.client().topicOf("t", 1, 3)
		c.wait(5 * time.Second)
		leaderAt := func(x *client) int32 {
			return ask[*kmsg.MetadataResponse](x, metadataOf("t")).Topics[0].Partitions[0].Leader
		}
		old := leaderAt(c.client())
		x := c.dial(old%3+1, clientPort)
		ask[*kmsg.ApiVersionsResponse](x, &kmsg.ApiVersionsRequest{
			Version: 3, ClientSoftwareName: software, ClientSoftwareVersion: "1",
		})
		x.send(metadataOf("t"))
		if c.wait(5 * time.Millisecond); len(x.frames) == 0 {
			t.Errorf("%s waits in a healthy cluster", software)
		}
		x.next(metadataOf("t"), 1)
		c.kill(c.nodes[old-1])
		c.wait(5 * time.Millisecond)
		if got := leaderAt(x); got < 0 || got == old {
			t.Errorf("%s: the leader is %d after the crash of %d", software, got, old)
		}
	}
}

// Without a quorum the first request waits until its deadline. The records behind it must wait too,
// and must be appended in order, even if their producer has disconnected.
func TestRequestsBehindAParkedOneRunAfterItsDeadline(t *testing.T) {
	for _, disconnects := range []bool{false, true} {
		c := start(t, 3, "auto.create.topics.enable=false")
		c.client().topicOf("t", 3, 1)
		n, partition := c.follower(), int32(0)
		for n.broker.Image().Topic("t").Partitions[partition].Leader != n.id {
			partition++
		}
		x, observer := c.dial(n.id, clientPort), c.dial(n.id, clientPort)
		c.kill(c.nodes[n.id%3])
		c.kill(c.nodes[(n.id+1)%3])
		expectEnd := func(want int64) {
			t.Helper()
			resp := ask[*kmsg.ListOffsetsResponse](observer, listRequest("t", partition))
			if got := resp.Topics[0].Partitions[0].Offset; got != want {
				t.Fatalf("disconnects %t: the log ends at %d, want %d", disconnects, got, want)
			}
		}
		x.send(metadataOf("none"))
		last := produceRequest(9, 1, "t", [16]byte{}, partition, plain("y"))
		x.send(produceRequest(9, 0, "t", [16]byte{}, partition, plain("x")))
		x.send(last)
		c.wait(500 * time.Millisecond)
		expectEnd(0)
		if disconnects {
			x.loop.After(0, x.conn.Close)
		}
		c.wait(600 * time.Millisecond)
		expectEnd(2)
		c.wait(time.Minute) // the query to the controller ends, and must not resume it again
		if !disconnects {
			resp := x.next(metadataOf("none"), 0).(*kmsg.MetadataResponse)
			x.code("metadata", resp.Topics[0].ErrorCode, kerr.UnknownTopicOrPartition)
			if p := x.next(last, 2).(*kmsg.ProduceResponse).Topics[0].Partitions[0]; p.BaseOffset != 1 {
				t.Errorf("the second record has offset %d", p.BaseOffset)
			}
		}
	}
}
