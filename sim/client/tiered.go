package client

import (
	"strconv"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Topic configs of tiered storage.
const (
	KeyTiered         = "remote.storage.enable"
	KeyLocalRetention = "local.retention.ms"
	KeyLocalBytes     = "local.retention.bytes"
)

// tierConfigs are the configs for a topic's segment.time and its fields of tiered storage.
func tierConfigs(o *schedule.TopicOptions) (configs [][2]string) {
	addIfSet := func(key string, value int64) {
		if value > 0 {
			configs = append(configs, [2]string{key, strconv.FormatInt(value, 10)})
		}
	}
	if o.Tiered {
		configs = append(configs, [2]string{KeyTiered, "true"})
	}
	addIfSet("segment.ms", o.SegmentTime.Milliseconds())
	addIfSet("segment.jitter.ms", (o.SegmentTime / 2).Milliseconds())
	addIfSet(KeyLocalRetention, o.LocalRetention.Milliseconds())
	addIfSet(KeyLocalBytes, o.LocalBytes)
	addIfSet("remote.copy.lag.ms", o.CopyLag.Milliseconds())
	addIfSet("remote.copy.lag.bytes", o.CopyLagBytes)
	if o.CopyLagBytes > 0 && o.CopyLag == 0 { // the default of 0 would copy at once
		configs = append(configs, [2]string{"remote.copy.lag.ms", "-1"})
	}
	return configs
}

// ConfigsRequest sets several keys of a topic at once. An empty value deletes its key.
func ConfigsRequest(topic string, configs [][2]string) (kmsg.Request, func(kmsg.Response) int16) {
	req, code := ConfigRequest(topic, configs[0][0], configs[0][1])
	resource := &req.(*kmsg.IncrementalAlterConfigsRequest).Resources[0]
	for _, kv := range configs[1:] {
		one, _ := ConfigRequest(topic, kv[0], kv[1])
		resource.Configs = append(resource.Configs,
			one.(*kmsg.IncrementalAlterConfigsRequest).Resources[0].Configs...)
	}
	return req, code
}

// reportStorageError passes a KAFKA_STORAGE_ERROR on, and ignores other errors.
func (c *consumer) reportStorageError(err error, broker int32, p *partition, sent scheduler.Instant) {
	if err == kerr.KafkaStorageError && c.all.onStorageError != nil {
		c.all.onStorageError(c.Name, broker, p.ID, sent)
	}
}

// indexInterval is index.interval.bytes: a segment has several index entries, also one that rolls
// by time.
func indexInterval(o *schedule.TopicOptions) int64 {
	if o.SegmentTime > 0 && o.SegmentTime < time.Minute {
		return min(o.SegmentBytes/8, 512)
	}
	return min(o.SegmentBytes/8, 4096)
}
