package cluster

import (
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/sim/schedule"
)

// tierProperties are the brokers' settings for a schedule's tiered line.
func tierProperties(t *schedule.TierOptions) []config.Property {
	const manager, topic = "remote.log.manager.", "rlmm.config.remote.log.metadata.topic."
	lines := [][2]string{
		{config.KeyTieredStorage, "true"},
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

// storeProperties select the layout. The simulator opens no directory and links no S3 client.
func storeProperties(layout string) [][2]string {
	if layout == schedule.LocalLayout {
		return nil
	}
	return [][2]string{
		{"remote.log.storage.manager.class.name", config.AivenStorageManager},
		{"rsm.config.key.prefix", "sim/"},
		{"rsm.config.chunk.size", "1024"},
	}
}

// connectStore gives a broker with tiered storage a client of the cluster's bucket.
func (n *Node) connectStore() {
	if !n.config.TieredEnabled() || !n.IsBroker() || n.Store != nil {
		return
	}
	c := n.Cluster
	if c.Bucket == nil {
		latency := c.schedule.Options.Tier.Latency
		c.Bucket = simstore.New(c.World, c.schedule.Seed,
			simstore.Options{MinLatency: min(latency, time.Millisecond), MaxLatency: latency})
		c.objectStore = n.config.ObjectStore()
	}
	n.Store = c.Bucket.Client(n.Loop)
}

// Layout is the layout of the segments in Bucket.
func (c *Cluster) Layout() remotelog.Layout {
	if s := &c.objectStore; s.AivenLayout {
		return remotelog.AivenLayout(s.KeyPrefix, s.ChunkSize)
	}
	return remotelog.LocalLayout()
}
