// Package tier is tiered storage (KIP-405). A partition's leader copies closed segments to an
// object store and deletes them when their retention ends. Each replica learns from the topic
// __remote_log_metadata which segments are copied, and reads old records from the store.
//
// # Limits
//
//   - With retention.bytes, a log may keep about one more segment for each change of its leader.
//   - A leader whose leader-epoch-checkpoint is lost knows only the epochs of its local segments.
//     It may then take remote records that an unclean election dropped for its own.
//   - Brokers read blocks of up to 4 MiB ahead of a consumer, and finish a download even if its
//     fetch has ended.
//   - Copies can exceed their quota by one segment, plus the unused part of the last 11 s. A
//     throttled fetch gets an empty response.
//   - The store serves each byte once for each replica's read-back, and once more if the leader
//     keeps it beyond a task interval. These reads share remote.log.reader.threads with consumers.
//   - After its first copy, a cluster marks only a store that has its segments.
//   - A request to S3 times out only when it makes no progress for
//     remote.log.storage.request.timeout.ms. After an upload's last byte, the store has one more
//     timeout for each 32 MiB. After a 503 or a lost connection a request is sent up to three
//     times, except during an outage.
package tier

import (
	"time"

	"github.com/lockstep/lockstep/core/quota"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// Config is the broker's settings of tiered storage.
type Config struct {
	NodeID      int32
	ClusterID   string
	Incarnation [16]byte // with which this process registers
	Layout      remotelog.Layout
	IsDirectory bool // the store is a directory, perhaps a mount point

	TaskInterval       time.Duration // remote.log.manager.task.interval.ms
	RequestTimeout     time.Duration // remote.log.storage.request.timeout.ms
	HeartbeatInterval  time.Duration // broker.heartbeat.interval.ms
	SessionTimeout     time.Duration // broker.session.timeout.ms
	CopyWindow         quota.Window  // remote.log.manager.copy.quota.window.*
	FetchWindow        quota.Window  // remote.log.manager.fetch.quota.window.*
	MaxPendingReads    int           // remote.log.reader.max.pending.tasks
	CustomMetadataSize int           // remote.log.metadata.custom.metadata.max.bytes

	// Dynamic is read again whenever the configuration of brokers changes.
	Dynamic func() Dynamic
	// Topic is read again whenever the configuration of the topic or of brokers changes.
	Topic func(name string) TopicConfig
}

// Dynamic is the settings that an operator can change while the broker runs.
type Dynamic struct {
	Copiers  int // remote.log.manager.copier.thread.pool.size
	Expirers int // remote.log.manager.expiration.thread.pool.size
	Readers  int // remote.log.reader.threads

	CopyBytesPerSecond  int64 // remote.log.manager.copy.max.bytes.per.second
	FetchBytesPerSecond int64 // remote.log.manager.fetch.max.bytes.per.second
	IndexCacheBytes     int64 // remote.log.index.file.cache.total.size.bytes

	FetchWait          time.Duration // remote.fetch.max.wait.ms
	ListOffsetsTimeout time.Duration // remote.list.offsets.request.timeout.ms
	ResumeTimeout      time.Duration // remote.log.resume.timeout.ms; negative: no limit
	FetchLastTiered    bool          // follower.fetch.last.tiered.offset.enable
}

// TopicConfig is a topic's settings that storage.LogConfig does not have.
type TopicConfig struct {
	CopyDisabled    bool // remote.log.copy.disable
	DeleteOnDisable bool // remote.log.delete.on.disable
	// A closed segment is copied when its newest record is CopyLagMs old, or when CopyLagBytes
	// follow it in the log. 0: at once; negative: never for that reason.
	CopyLagMs, CopyLagBytes int64
}
