package kafkatest_test

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/lockstep/lockstep/kafkatest"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// createTiered creates the topic "old", which keeps a record on disk for a moment only.
func createTiered(t *testing.T, client *kgo.Client) {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "old", 1, -1
	for _, kv := range [][2]string{
		{"remote.storage.enable", "true"}, {"segment.ms", "100"}, {"local.retention.ms", "1"},
	} {
		topic.Configs = append(topic.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: kv[0], Value: &kv[1]})
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(t.Context(), client)
	if err == nil {
		err = kerr.ErrorForCode(resp.Topics[0].ErrorCode)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// readFor returns the values that a consumer reads in five simulated seconds.
func readFor(t *testing.T, consumer *kgo.Client) (values string) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	for ctx.Err() == nil {
		consumer.PollFetches(ctx).EachRecord(func(r *kgo.Record) { values += string(r.Value) })
	}
	return values
}

func TestStoreOutageCostsOnlyOldReads(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		t.Run(strconv.Itoa(brokers), func(t *testing.T) {
			inBubble(t, testStoreOutage, kafkatest.Brokers(brokers),
				kafkatest.Set("remote.log.storage.system.enable", "true"),
				kafkatest.Set("remote.log.manager.task.interval.ms", "500"),
				kafkatest.Set("log.retention.check.interval.ms", "500"))
		})
	}
}

func testStoreOutage(t *testing.T, c *kafkatest.Cluster) {
	producer := connect(t, c)
	createTiered(t, producer)
	produce := func(value string) {
		record := &kgo.Record{Topic: "old", Value: []byte(value)}
		if err := producer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second) // simulated: the segment rolls, is copied and leaves the disk
	}
	from := func(offset int64) *kgo.Client {
		return connect(t, c, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
			"old": {0: kgo.NewOffset().At(offset)},
		}))
	}
	produce("a")
	produce("b")
	produce("c")
	c.FailStore()
	produce("d")
	if got := readFor(t, from(3)); got != "d" {
		t.Errorf("the end of the log during the outage: read %q", got)
	}
	late := from(0)
	if got := readFor(t, late); got != "" {
		t.Errorf("remote records during the outage: read %q", got)
	}
	c.Heal("")
	if got := readFor(t, late) + readFor(t, late); got != "abcd" {
		t.Errorf("after the outage: read %q", got)
	}
}
