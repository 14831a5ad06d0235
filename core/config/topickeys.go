package config

import "math"

const (
	anyLong      = math.MaxInt64
	maxJavaArray = math.MaxInt32 - 8
)

// TopicKeys are the keys a topic may override, sorted by name (Kafka 4.3's LogConfig).
var TopicKeys = []Key{
	{Name: "cleanup.policy", Type: List, Default: "delete", Values: []string{"compact", "delete"}, Doc: "delete removes old segments by retention, compact keeps the latest record of each key. A topic can have both.", Synonyms: same("log.cleanup.policy")},
	{Name: "compression.gzip.level", Type: Int, Default: "-1", Min: -1, Max: 9, Not: []int64{0}, Doc: "Compression level when compression.type is gzip.", Synonyms: same("compression.gzip.level")},
	{Name: "compression.lz4.level", Type: Int, Default: "9", Min: 1, Max: 17, Doc: "Compression level when compression.type is lz4.", Synonyms: same("compression.lz4.level")},
	{Name: "compression.type", Type: String, Default: "producer", Values: []string{"uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"}, Doc: "Codec with which the topic's batches are stored. producer keeps the producer's codec.", Synonyms: same("compression.type")},
	{Name: "compression.zstd.level", Type: Int, Default: "3", Min: -131072, Max: 22, Doc: "Compression level when compression.type is zstd.", Synonyms: same("compression.zstd.level")},
	{Name: "delete.retention.ms", Type: Long, Default: "86400000", Max: anyLong, Doc: "Retention of tombstones in a compacted topic.", Synonyms: same("log.cleaner.delete.retention.ms")},
	{
		Name: "errors.deadletterqueue.group.enable", Type: Boolean, Default: "false",
		Doc: "Whether share groups may use the topic as their dead-letter topic.",
	},
	{Name: "file.delete.delay.ms", Inert: true, Type: Long, Default: "60000", Max: anyLong, Doc: "How long a deleted segment's file stays.", Synonyms: same("log.segment.delete.delay.ms")},
	{
		Name: "flush.messages", Type: Long, Default: "1", Kafka: neverFlush, Min: 1, Max: anyLong,
		Doc: "Number of records after which the broker fsyncs the log. With 1 each batch is " +
			"fsynced before it is acknowledged, for durability through a power loss.",
		Synonyms: same("log.flush.interval.messages"),
	},
	{Name: "flush.ms", Type: Long, Default: "9223372036854775807", Max: anyLong, Doc: "Time after which the broker fsyncs the log.", Synonyms: []Synonym{{"log.flush.interval.ms", 1}, {"log.flush.scheduler.interval.ms", 1}}},
	{Name: "follower.replication.throttled.replicas", Type: List, Default: "", Doc: "Followers to which follower.replication.throttled.rate applies while they are out of sync: PARTITION:BROKER,… or *."},
	{Name: "index.interval.bytes", Type: Int, Default: "4096", Max: math.MaxInt32, Doc: "Bytes of log between two index entries.", Synonyms: same("log.index.interval.bytes")},
	{Name: "leader.replication.throttled.replicas", Type: List, Default: "", Doc: "Leaders to which leader.replication.throttled.rate applies when they serve out-of-sync followers: PARTITION:BROKER,… or *."},
	{
		Name: "local.retention.bytes", Type: Long, Default: "-2", Min: -2, Max: anyLong,
		Doc: "Size on disk above which a tiered partition deletes local segments that are copied. " +
			"-2: retention.bytes. -1: no limit.",
		Synonyms: same("log.local.retention.bytes"),
	},
	{
		Name: "local.retention.ms", Type: Long, Default: "-2", Min: -2, Max: anyLong,
		Doc: "Age at which a tiered partition deletes local segments that are copied. " +
			"-2: retention.ms. -1: never.",
		Synonyms: same("log.local.retention.ms"),
	},
	{Name: "max.compaction.lag.ms", Type: Long, Default: "9223372036854775807", Min: 1, Max: anyLong, Doc: "Maximum time until a record becomes eligible for compaction.", Synonyms: same("log.cleaner.max.compaction.lag.ms")},
	{Name: "max.decompressed.message.bytes", Type: Int, Default: "2147483639", Min: 1, Max: maxJavaArray, Doc: "Maximum decompressed size of a record in a compressed batch.", Synonyms: same("max.decompressed.message.bytes")},
	{Name: "max.message.bytes", Type: Int, Default: "1048588", Max: math.MaxInt32, Doc: "Maximum size of a record batch, after compression.", Synonyms: same("message.max.bytes")},
	{Name: "message.timestamp.after.max.ms", Type: Long, Default: "3600000", Max: anyLong, Doc: "Maximum time by which a record's timestamp may be ahead of the broker's clock.", Synonyms: same("log.message.timestamp.after.max.ms")},
	{Name: "message.timestamp.before.max.ms", Type: Long, Default: "9223372036854775807", Max: anyLong, Doc: "Maximum time by which a record's timestamp may be earlier than the broker's clock.", Synonyms: same("log.message.timestamp.before.max.ms")},
	{Name: "message.timestamp.type", Type: String, Default: "CreateTime", Values: []string{"CreateTime", "LogAppendTime"}, Doc: "CreateTime keeps the producer's timestamps; LogAppendTime replaces them with the broker's.", Synonyms: same("log.message.timestamp.type")},
	{Name: "min.cleanable.dirty.ratio", Type: Double, Default: "0.5", Max: 1, Doc: "Uncompacted fraction of a log at which the log cleaner compacts it.", Synonyms: same("log.cleaner.min.cleanable.ratio")},
	{Name: "min.compaction.lag.ms", Type: Long, Default: "0", Max: anyLong, Doc: "Minimum time that a record stays uncompacted.", Synonyms: same("log.cleaner.min.compaction.lag.ms")},
	{
		Name: "min.insync.replicas", Type: Int, Default: "2", Kafka: "1", Min: 1, Max: math.MaxInt32,
		Doc: "Minimum size of the ISR for a write with acks=all, and at most the number of " +
			"replicas. Below it the leader returns NOT_ENOUGH_REPLICAS.",
		Synonyms: same("min.insync.replicas"),
	},
	{Name: "preallocate", Inert: true, Type: Boolean, Default: "false", Doc: "Whether segment files are preallocated.", Synonyms: same("log.preallocate")},
	{
		Name: "remote.copy.lag.bytes", Type: Long, Default: "-1", Min: -1, Max: anyLong,
		Doc: "The leader copies a closed segment when this many bytes follow it, or when " +
			"remote.copy.lag.ms is reached. 0: at once. -1: local.retention.bytes.",
		Synonyms: same("log.remote.copy.lag.bytes"),
	},
	{
		Name: "remote.copy.lag.ms", Type: Long, Default: "0", Min: -1, Max: anyLong,
		Doc: "The leader copies a closed segment when its newest record is this old, or when " +
			"remote.copy.lag.bytes is reached. 0: at once. -1: local.retention.ms.",
		Synonyms: same("log.remote.copy.lag.ms"),
	},
	{
		Name: "remote.log.copy.disable", Type: Boolean, Default: "false",
		Doc: "Whether a tiered topic stops copying segments. Its remote records stay readable.",
	},
	{
		Name: "remote.log.delete.on.disable", Type: Boolean, Default: "false",
		Doc: "Whether remote.storage.enable may change to false, which deletes the remote records.",
	},
	{
		Name: "remote.storage.enable", Type: Boolean, Default: "false",
		Doc: "Whether the topic uses tiered storage. retention.ms and retention.bytes then " +
			"concern both tiers.",
	},
	{Name: "retention.bytes", Type: Long, Default: "-1", Doc: "Size of a partition above which old segments are deleted. Negative: no limit.", Synonyms: same("log.retention.bytes")},
	{Name: "retention.ms", Type: Long, Default: "604800000", Min: -1, Max: anyLong, Doc: "Age at which segments are deleted. -1: never.", Synonyms: []Synonym{{"log.retention.ms", 1}, {"log.retention.minutes", 60_000}, {"log.retention.hours", 3_600_000}}},
	{Name: "segment.bytes", Type: Int, Default: "1073741824", Min: 1024, Max: math.MaxInt32, Doc: "Size at which a segment is rolled.", Synonyms: same("log.segment.bytes")},
	{Name: "segment.index.bytes", Type: Int, Default: "10485760", Min: 4, Max: math.MaxInt32, Doc: "Maximum size of an index file.", Synonyms: same("log.index.size.max.bytes")},
	{Name: "segment.jitter.ms", Type: Long, Default: "0", Max: anyLong, Doc: "Maximum random time subtracted from segment.ms, so that segments do not all roll at once.", Synonyms: []Synonym{{"log.roll.jitter.ms", 1}, {"log.roll.jitter.hours", 3_600_000}}},
	{Name: "segment.ms", Type: Long, Default: "604800000", Min: 1, Max: anyLong, Doc: "Age at which a segment is rolled.", Synonyms: []Synonym{{"log.roll.ms", 1}, {"log.roll.hours", 3_600_000}}},
	{Name: "unclean.leader.election.enable", Type: Boolean, Default: "false", Doc: "Whether an out-of-sync replica may become leader when no other can. This favours availability, and can lose acknowledged records.", Synonyms: same("unclean.leader.election.enable")},
}

func same(name string) []Synonym { return []Synonym{{name, 1}} }
