package core

import (
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/internal/tier"
	"github.com/lockstep/lockstep/core/quota"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// tierConfig returns the broker's settings of tiered storage.
func (b *Broker) tierConfig() tier.Config {
	layout := remotelog.LocalLayout()
	if store := b.cfg.ObjectStore(); store.AivenLayout {
		layout = remotelog.AivenLayout(store.KeyPrefix, store.ChunkSize)
	}
	return tier.Config{
		NodeID:             b.cfg.NodeID,
		ClusterID:          b.meta.ClusterID,
		Incarnation:        b.incarnation,
		Layout:             layout,
		IsDirectory:        b.cfg.ObjectStore().S3 == nil,
		TaskInterval:       b.dynamicMillis("remote.log.manager.task.interval.ms"),
		RequestTimeout:     b.cfg.RemoteRequestTimeout(),
		HeartbeatInterval:  b.cfg.HeartbeatInterval,
		SessionTimeout:     b.cfg.SessionTimeout,
		CopyWindow:         b.quotaWindow("remote.log.manager.copy.quota.window."),
		FetchWindow:        b.quotaWindow("remote.log.manager.fetch.quota.window."),
		MaxPendingReads:    int(b.dynamicLong("remote.log.reader.max.pending.tasks")),
		CustomMetadataSize: int(b.dynamicLong("remote.log.metadata.custom.metadata.max.bytes")),
		Dynamic:            b.tierDynamic,
		Topic:              b.tierTopic,
	}
}

func (b *Broker) tierDynamic() tier.Dynamic {
	const lastTieredKey = "follower.fetch.last.tiered.offset.enable"
	lastTiered, _ := b.cfg.BrokerValue(lastTieredKey, b.dynamicConfig())
	return tier.Dynamic{
		Copiers:             int(b.dynamicLong("remote.log.manager.copier.thread.pool.size")),
		Expirers:            int(b.dynamicLong("remote.log.manager.expiration.thread.pool.size")),
		Readers:             int(b.dynamicLong("remote.log.reader.threads")),
		CopyBytesPerSecond:  b.dynamicLong("remote.log.manager.copy.max.bytes.per.second"),
		FetchBytesPerSecond: b.dynamicLong("remote.log.manager.fetch.max.bytes.per.second"),
		IndexCacheBytes:     b.dynamicLong("remote.log.index.file.cache.total.size.bytes"),
		FetchWait:           b.dynamicMillis("remote.fetch.max.wait.ms"),
		ListOffsetsTimeout:  b.dynamicMillis("remote.list.offsets.request.timeout.ms"),
		ResumeTimeout:       b.dynamicMillis("remote.log.resume.timeout.ms"),
		FetchLastTiered:     config.FindBroker(lastTieredKey).Normal(lastTiered) == "true",
	}
}

func (b *Broker) tierTopic(name string) tier.TopicConfig {
	t := b.topicConfig(name).Tiering()
	return tier.TopicConfig{
		// The log stays tiered until the controller confirms the change. A copy of that time could
		// have records from after a later change, and would be deleted with the others.
		CopyDisabled: t.CopyDisabled || !t.Enabled, DeleteOnDisable: t.DeleteOnDisable,
		CopyLagMs: t.CopyLagMs, CopyLagBytes: t.CopyLagBytes,
	}
}

func (b *Broker) dynamicMillis(key string) time.Duration {
	return config.Duration(b.dynamicLong(key), time.Millisecond)
}

func (b *Broker) quotaWindow(prefix string) quota.Window {
	return quota.Window{
		Samples: int(b.dynamicLong(prefix + "num")),
		Length:  config.Duration(b.dynamicLong(prefix+"size.seconds"), time.Second),
	}
}

// addTiering completes the config of a log on a broker with tiered storage.
func addTiering(log *storage.LogConfig, topic string, c config.TopicConfig) {
	if topic == config.RemoteLogMetadata {
		// A replica deletes local segments on the strength of a record in this topic. The record
		// must survive a power loss, and the broker's default size limit must not delete it.
		log.FlushMessages = 1
		if c.Chain("retention.bytes")[0].Source != config.SourceTopic {
			log.RetentionBytes = -1
		}
	}
	t := c.Tiering()
	if !t.Enabled || !config.CanBeTiered(topic) {
		return
	}
	log.Tiered = true
	log.LocalRetentionMs, log.LocalRetentionBytes = t.LocalRetentionMs, t.LocalRetentionBytes
	// log.cleanup.policy may have changed after the controller checked the topic's configs.
	log.Compact, log.Produce.Compacted = false, false
}
