package differential

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// RunTiered is Run for two brokers that have tiered storage, each with a store of its own.
func RunTiered(o Options) (asked int, found []Difference, err error) {
	r := &run{Options: o, prefix: fmt.Sprintf("d%x-", rand.Int32N(1<<20))}
	r.brokers = listener{name: "tiered, ", kafka: &conn{addr: o.Kafka}, lock: &conn{addr: o.Lockstep}}
	defer r.brokers.close()
	if err := r.agree(&r.brokers); err != nil {
		return 0, nil, err
	}
	r.found = nil // Run compares the advertised versions
	r.tellAll(&r.brokers, []story{
		{19, "configurations", createTiered},
		{44, "on and off", alterTiered},
		{33, "a replacement without the key", replaceTiered},
		{2, "every form", listTiered},
		{1, "remote offsets", fetchTiered},
		{21, "remote offsets", deleteTiered},
	})
	r.found = merge(r.found)
	for i := range r.found {
		o.Known.Explain(&r.found[i])
	}
	return r.asked, r.found, nil
}

const tieredOn = "remote.storage.enable=true"

// configsOf reads "key=value key=value". A key without "=" is deleted.
func configsOf(text string, incremental bool) (configs L) {
	for setting := range strings.FieldsSeq(text) {
		key, value, isSet := strings.Cut(setting, "=")
		config := M{"Name": key, "Value": value}
		if incremental && !isSet {
			config = M{"Name": key, "Op": 1}
		}
		configs = append(configs, config)
	}
	return configs
}

func (t *talk) askToCreate(settings string) {
	topic := M{"Topic": t.name("t"), "NumPartitions": 1, "ReplicationFactor": 1,
		"Configs": configsOf(settings, false)}
	t.ask(settings, 19, M{"TimeoutMillis": 5000, "ValidateOnly": true, "Topics": L{topic}})
}

func (t *talk) askToAlter(key int16, topic, settings string) {
	t.ask(settings, key, M{"Resources": L{
		M{"ResourceType": ofTopic, "ResourceName": topic, "Configs": configsOf(settings, key == 44)},
	}})
}

// withoutTiering is for brokers that do not have tiered storage.
func withoutTiering(t *talk) {
	topic := t.topic("plain", 1)
	for _, settings := range []string{tieredOn, "remote.log.copy.disable=true"} {
		t.askToCreate(settings)
		t.askToAlter(44, topic, settings)
	}
}

func createTiered(t *talk) {
	for _, settings := range []string{
		"", "cleanup.policy=compact", "cleanup.policy=compact,delete", "cleanup.policy=",
		"retention.ms=10 local.retention.ms=10", "retention.ms=10 local.retention.ms=11",
		"retention.ms=10 local.retention.ms=-1", "retention.ms=-1 local.retention.ms=-1",
		"local.retention.ms=-3", "local.retention.bytes=-3", "local.retention.bytes=-1",
		"retention.bytes=10 local.retention.bytes=11", "retention.bytes=10 local.retention.bytes=-1",
		"retention.bytes=-5 local.retention.bytes=11",
		"remote.log.copy.disable=true", "remote.log.copy.disable=true local.retention.ms=5",
		"remote.log.copy.disable=true local.retention.bytes=5",
		"remote.log.copy.disable=true local.retention.bytes=5 retention.bytes=5",
		"local.retention.ms=5 remote.copy.lag.ms=5", "local.retention.ms=5 remote.copy.lag.ms=6",
		"retention.bytes=5 remote.copy.lag.bytes=6", "remote.copy.lag.bytes=6",
		"remote.copy.lag.ms=-1", "remote.copy.lag.ms=-2", "remote.copy.lag.bytes=-2",
		"remote.log.delete.on.disable=perhaps",
	} {
		t.askToCreate(tieredOn + " " + settings)
	}
	t.askToCreate("retention.ms=10 local.retention.ms=11")
}

func alterTiered(t *talk) {
	topic := t.topic("t", 1)
	for _, settings := range []string{
		tieredOn + " cleanup.policy=compact", tieredOn, "cleanup.policy=compact",
		"local.retention.ms=1000", "retention.ms=999", "remote.log.copy.disable=true",
		"remote.log.copy.disable=true local.retention.ms", "remote.storage.enable=false",
		"remote.storage.enable", "remote.storage.enable=false remote.log.delete.on.disable=true",
		"cleanup.policy=compact", tieredOn, tieredOn + " cleanup.policy",
	} {
		t.askToAlter(44, topic, settings)
	}
}

func replaceTiered(t *talk) {
	topic := t.topic("t", 1, "remote.storage.enable", "true")
	t.askToAlter(33, topic, "retention.ms=5000")
	t.askToAlter(33, topic, "remote.log.delete.on.disable=true")
}

// tieredTopic has four segments of two records each. Only the last is on disk, and the second has
// the greatest timestamp.
func (t *talk) tieredTopic() string {
	topic := t.topic("t", 1, "remote.storage.enable", "true", "segment.bytes", "1048576",
		"local.retention.bytes", "1", "retention.ms", "-1")
	for _, timestamp := range []int64{10, 90, 30, 40} {
		t.produce(topic, batch{records: 2, size: 270_000, timestamp: timestamp})
	}
	t.awaitOffset(topic, -4, 6)
	return topic
}

// awaitOffset returns when the newest ListOffsets has this offset for the timestamp.
func (t *talk) awaitOffset(topic string, timestamp, offset int64) {
	req := request(2, listOf(topic, M{"Timestamp": timestamp}))
	req.SetVersion(t.highest[2])
	for range 2000 {
		resp, err := t.broker.ask(req)
		if err == nil && resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset == offset {
			return
		}
		time.Sleep(30 * time.Millisecond)
	}
	panic(fmt.Sprintf("ListOffsets %d does not reach offset %d", timestamp, offset))
}

func (t *talk) askEveryOffset(label, topic string) {
	for _, ms := range []int64{
		-1, -2, -3, -4, -5, -6, 0,
		baseTime + 10, baseTime + 11, baseTime + 40, baseTime + 90, baseTime + 91,
	} {
		for level := range 2 {
			req := listOf(topic, M{"Timestamp": ms})
			req["IsolationLevel"] = level
			t.ask(fmt.Sprintf("%s, timestamp %d", label, ms), 2, req)
		}
	}
}

func listTiered(t *talk) {
	t.askEveryOffset("empty", t.topic("empty", 1, "remote.storage.enable", "true"))
	t.askEveryOffset("three remote segments", t.tieredTopic())
}

func fetchTiered(t *talk) {
	topic := t.tieredTopic()
	// The limit admits one batch, so that the responses do not depend on how far a broker reads.
	for _, offset := range []int{0, 3, 5, 6, 9} {
		for level := range 2 {
			req := t.fetchOf(topic, M{"FetchOffset": offset, "PartitionMaxBytes": 1})
			req["IsolationLevel"], req["MaxWaitMillis"] = level, 5000
			t.ask(fmt.Sprint("offset ", offset), 1, req)
		}
	}
}

func deleteTiered(t *talk) {
	topic := t.tieredTopic()
	for _, offset := range []int{3, 7} {
		t.ask("", 21, M{"TimeoutMillis": 5000,
			"Topics": L{M{"Topic": topic, "Partitions": L{M{"Offset": offset}}}}})
		t.askEveryOffset(fmt.Sprint("from offset ", offset), topic)
		t.ask("fetch below", 1, t.fetchOf(topic, M{"FetchOffset": offset - 1}))
	}
}
