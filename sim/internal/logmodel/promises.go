package logmodel

import (
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/judge"
)

// Promises is the configuration a run is judged by.
type Promises struct {
	Default Topic            // of topics that are not named
	Topics  map[string]Topic // by name
	Voters  []int32          // of the quorum
	// Unbounded: machines may lose their power while no eligible leader replicas are kept.
	Unbounded bool
	// ProducerExpiry is producer.id.expiration.ms; 0: Kafka's default. A wall clock may have been
	// ahead of its present time by ClockAhead.
	ProducerExpiry, ClockAhead time.Duration
	Strict                     judge.Excuse // that does not count; 0: all do
	// for which an operator may ask for an unclean election (KIP-460)
	Unclean []event.Partition

	KafkaRule         bool          // unclean.recovery.rule=kafka: elections do not compare logs
	RecoveryTimeout   time.Duration // unclean.recovery.timeout.ms; 0: the default
	StoreTimeout      time.Duration // remote.log.storage.request.timeout.ms
	LimitsResume      bool          // remote.log.resume.timeout.ms is set
	HasJournal        bool          // log.journal.max.bytes is not 0
	HasOwnDefaults    bool          // defaults.profile is lockstep
	TruncatedMaxBytes int64         // log.truncated.max.bytes; 0: the default
}

// Topic is what a topic's configuration promises.
type Topic struct {
	RF, MinISR        int
	adding            int   // of RF: the replicas that a reassignment adds
	Unclean           bool  // unclean.leader.election.enable
	FlushEveryAppend  bool  // flush.messages=1
	RetentionMs       int64 // 0: Kafka's default; negative: for ever
	RetentionBytes    int64 // 0 and negative: any number
	Compact           bool  // cleanup.policy has compact
	DeleteRetentionMs int64 // how long tombstones stay
}

// EffectiveMinISR is min.insync.replicas, at most the replication factor before a reassignment.
func (t Topic) EffectiveMinISR() int {
	if t.RF > 0 && t.MinISR > t.RF-t.adding {
		return max(t.RF-t.adding, 1)
	}
	return max(t.MinISR, 1)
}

// Promise is the row of the table that a lost record of the topic breaks.
func (t Topic) Promise() string {
	if t.FlushEveryAppend {
		return "P2"
	}
	return "P1"
}
