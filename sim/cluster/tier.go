package cluster

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/internal/remotelog"
	"github.com/lockstep/lockstep/sim/schedule"
)

// KeyTieredStorage turns tiered storage on for a broker.
const KeyTieredStorage = "remote.log.storage.system.enable"

// Settings of Aiven's layout. The simulator links no S3 client, so the bucket's name means nothing.
const (
	aivenClass     = "io.aiven.kafka.tieredstorage.RemoteStorageManager"
	aivenS3        = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage"
	aivenKeyPrefix = "sim/"
	aivenChunkSize = 1024
)

// tierProperties are the brokers' settings for a schedule's tiered line.
func tierProperties(t *schedule.TierOptions) []config.Property {
	const manager, topic = "remote.log.manager.", "rlmm.config.remote.log.metadata.topic."
	lines := [][2]string{
		{KeyTieredStorage, "true"},
		{manager + "task.interval.ms", fmt.Sprint(t.Interval.Milliseconds())},
		{"remote.log.storage.request.timeout.ms", fmt.Sprint(t.Timeout.Milliseconds())},
		{"follower.fetch.last.tiered.offset.enable", fmt.Sprint(t.LastTiered)},
		{topic + "num.partitions", fmt.Sprint(t.Log.Partitions)},
		{topic + "replication.factor", fmt.Sprint(t.Log.RF)},
		{topic + "min.isr", fmt.Sprint(t.Log.MinISR)},
	}
	addIfSet := func(key string, value int64) {
		if value > 0 {
			lines = append(lines, [2]string{key, fmt.Sprint(value)})
		}
	}
	addIfSet(manager+"copier.thread.pool.size", int64(t.Threads))
	addIfSet(manager+"expiration.thread.pool.size", int64(t.Threads))
	addIfSet("remote.log.reader.threads", int64(t.Threads))
	if t.CopyQuota > 0 {
		addIfSet(manager+"copy.max.bytes.per.second", t.CopyQuota)
		addIfSet(manager+"copy.quota.window.num", schedule.QuotaWindows)
	}
	if t.FetchQuota > 0 {
		addIfSet(manager+"fetch.max.bytes.per.second", t.FetchQuota)
		addIfSet(manager+"fetch.quota.window.num", schedule.QuotaWindows)
	}
	return schedule.Properties(append(lines, storeProperties(t.Layout)...))
}

func storeProperties(layout string) [][2]string {
	if layout == schedule.LocalLayout {
		return [][2]string{{"rsm.config.dir", "remote"}}
	}
	return [][2]string{
		{"remote.log.storage.manager.class.name", aivenClass},
		{"rsm.config.storage.backend.class", aivenS3},
		{"rsm.config.storage.s3.bucket.name", "simulated"},
		{"rsm.config.storage.s3.region", "simulated"},
		{"rsm.config.key.prefix", aivenKeyPrefix},
		{"rsm.config.chunk.size", fmt.Sprint(aivenChunkSize)},
	}
}

// connectStore gives a broker with tiered storage a client of the cluster's bucket.
func (n *Node) connectStore() {
	enabled, _ := n.config.Value(KeyTieredStorage)
	if enabled != "true" || !n.IsBroker() || n.Store != nil {
		return
	}
	c := n.Cluster
	if c.Bucket == nil {
		latency := c.schedule.Options.Tier.Latency
		c.Bucket = simstore.New(c.World, c.schedule.Seed,
			simstore.Options{MinLatency: min(latency, time.Millisecond), MaxLatency: latency})
	}
	n.Store = c.Bucket.Client(n.Loop)
}

// Layout is the layout of the segments in Bucket.
func (c *Cluster) Layout() remotelog.Layout {
	if c.schedule.Options.Tier.Layout == schedule.AivenLayout {
		return remotelog.AivenLayout(aivenKeyPrefix, aivenChunkSize)
	}
	return remotelog.LocalLayout()
}
