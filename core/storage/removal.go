package storage

import (
	"math"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/record"
)

// RemovalGuard keeps a log's tombstones and markers while another replica may need them.
type RemovalGuard interface {
	// HasKafkaRule reports whether the log is to go by the delete horizon alone for now.
	HasKafkaRule() bool
	// OnCleaned runs when CleanedUpTo has risen.
	OnCleaned()
}

// removals decides which tombstones and markers a compaction may remove.
//
// The record that supersedes a transaction's last one can lie far after its marker. So a marker
// stays until every replica has compacted all that was committed when it got its delete horizon.
//
//  1. A has compacted a committed transaction away. B is past its marker, and has its records.
//  2. The new replica C copies those records from B. Then A leads, and has removed the marker.
//  3. The transaction stays open on C forever.
type removals struct {
	guard  RemovalGuard // nil: Apache Kafka's rule, by the delete horizon alone
	offset int64        // see Removable

	agreedMs int64 // every replica has compacted what was committed at this time
	// The time that becomes agreedMs next, and the high watermark then; 0: none.
	nextMs, nextOffset int64
}

// removalLimit is what one compaction may remove.
type removalLimit struct {
	offset        int64 // tombstones and markers below it
	markerHorizon int64 // markers whose delete horizon is not later
	// keepsRetries: the batches that a producer may send again stay, if only as headers. A new
	// replica knows them only from the log.
	keepsRetries bool
}

// GuardRemovals makes the log wait for the other replicas before it removes a tombstone or marker.
func (l *Log) GuardRemovals(g RemovalGuard) { l.removals.guard = g }

// CleanedUpTo is the offset below which no record supersedes another one of the log, durably.
func (l *Log) CleanedUpTo() int64 { return l.rewriter.skipped.bound(l.cleaned) }

// Removable is an offset below which every replica has compacted its log. The manifest has it
// before a compaction removes a tombstone below it.
func (l *Log) Removable() int64 { return l.removals.offset }

// SetRemovable sets that offset.
func (l *Log) SetRemovable(offset int64) { l.removals.offset = offset }

// RemovableBelow is the offset below which a compaction that begins now may remove tombstones.
func (l *Log) RemovableBelow() int64 {
	if g := l.removals.guard; g == nil || g.HasKafkaRule() {
		return math.MaxInt64
	}
	return l.removals.offset
}

// limit runs when a compaction begins.
func (r *removals) limit(l *Log, nowMs int64) removalLimit {
	offset := l.RemovableBelow()
	if offset == math.MaxInt64 {
		return removalLimit{offset, nowMs, r.guard != nil}
	}
	if offset >= r.nextOffset {
		r.agreedMs, r.nextMs, r.nextOffset = r.nextMs, nowMs, l.highWatermark
	}
	agreed := config.Later(r.agreedMs, l.config.DeleteRetentionMs)
	return removalLimit{offset, min(nowMs, agreed), true}
}

func (x removalLimit) allowsMarker(b record.Batch) bool {
	return b.HasDeleteHorizon() && b.DeleteHorizon() <= x.markerHorizon && b.BaseOffset() < x.offset
}
