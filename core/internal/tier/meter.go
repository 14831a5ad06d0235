package tier

import (
	"maps"
	"slices"

	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// Meter is a broker's tiered storage in numbers.
type Meter struct {
	// StoreFailing says that the last request to the object store failed or timed out, or that the
	// store is not the cluster's.
	StoreFailing bool
	// StoreShared says that the broker deletes nothing, because another cluster has claims.
	StoreShared bool
	// MetadataFailing says that the broker cannot read or write __remote_log_metadata.
	MetadataFailing bool
	PendingReads    int   // reads that wait for a reader or for memory
	CacheBytes      int64 // records and indexes in memory
	CacheLimit      int64
	Topics          []TopicMeter // by name
	Deleted         TopicMeter   // the counters of deleted topics, so that totals never fall
}

// TopicMeter is the tiered storage of one topic on one broker. Counters count from the
// broker's start. Gauges sum the partitions that the broker leads.
type TopicMeter struct {
	Topic string

	CopyBytes, CopyRequests, CopyErrors    int64
	FetchBytes, FetchRequests, FetchErrors int64
	DeleteRequests, DeleteErrors           int64
	AuxStateRequests, AuxStateErrors       int64 // followers that start from a remote segment
	CorruptReads                           int64

	CopyLagBytes, CopyLagSegments     int64
	DeleteLagBytes, DeleteLagSegments int64
	SizeBytes, Segments               int64
}

func (m *Manager) meter(topic string) *TopicMeter {
	meter := m.meters[topic]
	if meter == nil {
		meter = &TopicMeter{Topic: topic}
		m.meters[topic] = meter
	}
	return meter
}

// addCounters adds the counters of other, without its gauges.
func (t *TopicMeter) addCounters(other *TopicMeter) {
	t.CopyBytes += other.CopyBytes
	t.CopyRequests += other.CopyRequests
	t.CopyErrors += other.CopyErrors
	t.FetchBytes += other.FetchBytes
	t.FetchRequests += other.FetchRequests
	t.FetchErrors += other.FetchErrors
	t.DeleteRequests += other.DeleteRequests
	t.DeleteErrors += other.DeleteErrors
	t.AuxStateRequests += other.AuxStateRequests
	t.AuxStateErrors += other.AuxStateErrors
	t.CorruptReads += other.CorruptReads
}

// forgetMeters merges the counters of deleted topics.
func (m *Manager) forgetMeters() {
	for topic := range m.meters { // order: each is decided alone
		if m.needs.Image().Topic(topic) == nil {
			m.deletedMeter.addCounters(m.meters[topic])
			delete(m.meters, topic)
		}
	}
}

// Measure returns the current numbers.
func (m *Manager) Measure() *Meter {
	all := &Meter{
		StoreFailing: m.store.isFailing() || m.marker.isWrongStore(),
		StoreShared:  m.claims.isShared,
		PendingReads: len(m.cache.queue),
		CacheBytes:   m.cache.blockBytes + m.cache.indexBytes, CacheLimit: m.cache.limit,
		Deleted: m.deletedMeter,
	}
	for _, s := range m.shards {
		all.MetadataFailing = all.MetadataFailing || s.reads.reported || s.writes.reported
	}
	topics := map[string]*TopicMeter{}
	for name, meter := range m.meters { // order: sorted below
		topics[name] = new(*meter)
	}
	for _, t := range m.partitions {
		if topics[t.id.Topic] == nil {
			topics[t.id.Topic] = &TopicMeter{Topic: t.id.Topic}
		}
		if t.role.leads {
			t.measure(topics[t.id.Topic])
			all.MetadataFailing = all.MetadataFailing || t.awaitsTopic()
		}
	}
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		all.Topics = append(all.Topics, *topics[name])
	}
	return all
}

// awaitsTopic reports whether the partition has waited too long for the metadata topic.
func (t *partition) awaitsTopic() bool {
	return t.role.tiered && t.m.shardOf(t.id) == nil &&
		t.m.now().Sub(t.syncedAt) >= t.m.cfg.RequestTimeout
}

// measure adds a leader's gauges. It computes no view: a scrape must not change what a broker does.
func (t *partition) measure(meter *TopicMeter) {
	log := t.log()
	if t.role.tiered && !t.topic.CopyDisabled {
		copied := t.cachedView.coveredFrom(log.LocalStartOffset(), isKept)
		for _, s := range log.Segments() {
			if s.Settled && s.End > copied {
				meter.CopyLagBytes += s.Size
				meter.CopyLagSegments++
			}
		}
	}
	if t.viewOf.remote == nil {
		return
	}
	for _, s := range t.viewOf.remote.segments {
		meter.Segments++
		switch {
		case s.swept:
		case s.State == remotelog.DeleteStarted || s.End < log.LogStartOffset() || !t.role.tiered:
			meter.DeleteLagBytes += int64(s.Size)
			meter.DeleteLagSegments++
		case s.State == remotelog.CopyFinished:
			meter.SizeBytes += int64(s.Size)
		}
	}
}
