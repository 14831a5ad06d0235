package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func createByDefault(name string) *kmsg.CreateTopicsRequest {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version, req.TimeoutMillis = 7, 4000
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: -1, ReplicationFactor: -1}}
	return req
}

func TestPlainClusterOfEachSizeReplicatesAndCoordinates(t *testing.T) {
	for size := 1; size <= 4; size++ {
		c := start(t, size)
		x, replicas := c.client(), min(size, 3)
		created := ask[*kmsg.CreateTopicsResponse](x, createByDefault("t")).Topics[0]
		x.code("create", created.ErrorCode, nil)
		x.awaitCoordinator(0, "group")
		x.awaitCoordinator(1, "transaction")
		for _, topic := range []string{"t", config.ConsumerOffsets, config.TransactionState} {
			if got := c.nodes[0].broker.Image().Topic(topic).Partitions[0].Replicas; len(got) != replicas {
				t.Errorf("%d nodes: %s has the replicas %v, want %d", size, topic, got, replicas)
			}
			got := x.described(kmsg.ConfigResourceTypeTopic, topic, "min.insync.replicas")
			if want := fmt.Sprint(min(replicas, 2), " "); !strings.HasPrefix(got, want) {
				t.Errorf("%d nodes: %s has min.insync.replicas %q, want %q", size, topic, got, want)
			}
		}
		got := x.described(kmsg.ConfigResourceTypeBroker, "1", "default.replication.factor")
		if want := fmt.Sprint(replicas, " 5"); !strings.HasPrefix(got, want) {
			t.Errorf("%d nodes: default.replication.factor is %q, want %q", size, got, want)
		}
	}
}

func TestCreateTopicsWaitsForMissingBrokersAndThenNamesTheKey(t *testing.T) {
	c := start(t, 1, "offsets.topic.replication.factor=3")
	x, began := c.client(), c.world.Now()
	got := ask[*kmsg.CreateTopicsResponse](x, createByDefault("t")).Topics[0]
	x.code("create", got.ErrorCode, kerr.InvalidReplicationFactor)
	if waited := c.world.Now().Sub(began); waited < 2*time.Second || waited > 4*time.Second {
		t.Errorf("the response came after %v, want half of the timeout of 4 s", waited)
	}
	if !strings.Contains(*got.ErrorMessage, "offsets.topic.replication.factor=1") {
		t.Errorf("the message is %q, want the key that ends the wait", *got.ErrorMessage)
	}
}

func TestKafkaProfileHasKafkasDefaults(t *testing.T) {
	x := start(t, 3, "defaults.profile=kafka").client()
	created := ask[*kmsg.CreateTopicsResponse](x, createByDefault("t")).Topics[0]
	if created.ReplicationFactor != 1 {
		t.Errorf("the topic has %d replicas, want 1", created.ReplicationFactor)
	}
	x.until("t is up", func() bool { return x.isUp("t") })
	for key, want := range map[string]string{
		"flush.messages": "9223372036854775807 5", "min.insync.replicas": "1 3",
	} {
		if got := x.described(kmsg.ConfigResourceTypeTopic, "t", key); !strings.HasPrefix(got, want) {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
}
