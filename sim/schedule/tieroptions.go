package schedule

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/config"
)

// The layouts of segments in the object store.
const (
	LocalLayout = "local" // that of Apache Kafka's LocalTieredStorage
	AivenLayout = "aiven" // that of Aiven's plugin
)

// TierOptions are the brokers' settings of tiered storage (KIP-405), and their object store.
type TierOptions struct {
	Layout   string        // empty: the cluster has no tiered storage
	Interval time.Duration // remote.log.manager.task.interval.ms
	Timeout  time.Duration // remote.log.storage.request.timeout.ms
	Latency  time.Duration // the longest call of the store without a fault
	// Log is __remote_log_metadata. The brokers create it.
	Log TopicOptions

	CacheBytes int64 // a broker's memory for remote reads; 0: the default
	Threads    int   // each pool of copiers, expirers and readers; 0: the default
	CopyQuota  int64 // remote.log.manager.copy.max.bytes.per.second; 0: none
	FetchQuota int64 // remote.log.manager.fetch.max.bytes.per.second; 0: none
	LastTiered bool  // follower.fetch.last.tiered.offset.enable
}

// TopicTier is a topic's settings of tiered storage. A zero field has the brokers' default.
type TopicTier struct {
	Tiered         bool          // remote.storage.enable, when the topic is created
	LocalRetention time.Duration // local.retention.ms
	LocalBytes     int64         // local.retention.bytes
	CopyLag        time.Duration // remote.copy.lag.ms
	CopyLagBytes   int64         // remote.copy.lag.bytes
}

// PlainTier is tiered storage of which a schedule's line says nothing else.
func PlainTier() TierOptions {
	return TierOptions{
		Layout: LocalLayout, Interval: 500 * time.Millisecond, Timeout: 2 * time.Second,
		Latency: 20 * time.Millisecond,
		Log: TopicOptions{
			Name: config.RemoteLogMetadata, Partitions: 1, RF: 3, MinISR: 2, FlushMessages: 1,
		},
	}
}

// HasTier reports whether the schedule has a tiered line.
func (o *Options) HasTier() bool { return o.Tier.Layout != "" }

func (t *TierOptions) fields() []field {
	return []field{
		{"layout", &t.Layout}, {"interval", &t.Interval}, {"timeout", &t.Timeout},
		{"latency", &t.Latency},
		{"partitions", &t.Log.Partitions}, {"rf", &t.Log.RF}, {"min.isr", &t.Log.MinISR},
		{"cache.bytes", &t.CacheBytes}, {"threads", &t.Threads}, {"copy.quota", &t.CopyQuota},
		{"fetch.quota", &t.FetchQuota}, {"last.tiered", &t.LastTiered},
	}
}

// lineFields are the fields of a topic line. The lines of internal topics have only fields().
func (t *TopicOptions) lineFields() []field {
	return append(t.fields(), []field{
		{"segment.time", &t.SegmentTime}, {"tiered", &t.Tiered},
		{"local.retention", &t.LocalRetention}, {"local.bytes", &t.LocalBytes},
		{"copy.lag", &t.CopyLag}, {"copy.lag.bytes", &t.CopyLagBytes},
	}...)
}

// DropTier makes the schedule one without tiered storage.
func (s *Schedule) DropTier() {
	s.Options.Tier = TierOptions{}
	for i := range s.Options.Topics {
		s.Options.Topics[i].TopicTier = TopicTier{}
	}
	s.Retarget()
}

func (o *Options) checkTier() error {
	for i := range o.Topics {
		if err := o.Topics[i].checkTier(o.HasTier()); err != nil {
			return fmt.Errorf("topic %s: %w", o.Topics[i].Name, err)
		}
	}
	if o.Tier == (TierOptions{}) {
		return nil
	}
	if err := o.Tier.check(o.Cluster.Brokers); err != nil {
		return fmt.Errorf("tiered: %w", err)
	}
	return nil
}

func (t *TierOptions) check(brokers int) error {
	switch log := &t.Log; {
	case t.Layout != LocalLayout && t.Layout != AivenLayout:
		return fmt.Errorf("layout=%s is neither %s nor %s", t.Layout, LocalLayout, AivenLayout)
	case t.Interval < time.Millisecond:
		return fmt.Errorf("interval=%s is below 1ms", t.Interval)
	case t.Latency <= 0 || t.Timeout < time.Millisecond || t.Timeout < 2*t.Latency:
		return fmt.Errorf("latency=%s must be above 0, and at most half of timeout=%s",
			t.Latency, t.Timeout)
	case log.Partitions < 1 || log.Partitions > mostPartitions:
		return fmt.Errorf("partitions=%d is not from 1 to %d", log.Partitions, mostPartitions)
	case log.RF < 1 || log.RF > brokers:
		return fmt.Errorf("rf=%d is not from 1 to the number of brokers, %d", log.RF, brokers)
	case log.MinISR < 1 || log.MinISR > log.RF:
		return fmt.Errorf("min.isr=%d is not from 1 to rf=%d", log.MinISR, log.RF)
	}
	return nil
}

func (t *TopicOptions) checkTier(clusterHasTier bool) error {
	switch {
	case t.TopicTier == (TopicTier{}):
		return nil
	case !clusterHasTier:
		return errors.New("tiered, local.* and copy.* need a tiered line")
	case t.Tiered && t.Compact:
		return fmt.Errorf("tiered=true needs compact=false; %s makes a compacted topic tiered",
			EnableTiering)
	case t.Retention > 0 && t.LocalRetention > t.Retention:
		return fmt.Errorf("local.retention=%s is above retention=%s", t.LocalRetention, t.Retention)
	case t.RetentionBytes > 0 && t.LocalBytes > t.RetentionBytes:
		return fmt.Errorf("local.bytes=%d is above retention.bytes=%d",
			t.LocalBytes, t.RetentionBytes)
	}
	return nil
}
