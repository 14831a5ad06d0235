package storage

import "github.com/lockstep/lockstep/core/config"

// useOfRecords is what a log's records may take of a full disk. Those of coordinators are few and count from the moment they are appended, those
// of the metadata log are what frees space.
func useOfRecords(o *OpenOptions) use {
	if o.AnyBatch || config.IsInternal(o.Partition.Topic) {
		return forOwnRecords
	}
	return forRecords
}

// noSpace is the answer to an append while the disk is full.
func (l *Log) noSpace() error {
	if l.home == nil {
		return ErrOffline
	}
	return l.home.noSpace
}

// DropUnwritten takes back the appends that wait for space, if there are any: their done gets
// ErrTruncated. A replica that does not lead any more cannot follow before that, and a log that is
// closed would wait for ever.
func (l *Log) DropUnwritten() {
	if l.down() != nil || !l.isFull() || l.next == l.fetchable {
		return
	}
	l.TruncateTo(l.fetchable, func(error) {}) // followers may have what lies below
	l.env.Loop.Defer(l.patient.retry)
}

// IsHeldByUnwritten reports whether the last segment need not stay, but for batches that wait for space: they would come after the rest of it.
func (l *Log) IsHeldByUnwritten() bool {
	return l.down() == nil && l.isFull() && l.next > l.fetchable && l.written == l.highWatermark && l.written > l.active.base &&
		l.retention.outdated(l.active, l.written, 0, l.env.Loop.UnixMilli())
}

// isCut reports whether all that is being written was truncated since: whether that succeeds does not matter.
func (l *Log) isCut() bool {
	n := len(l.pipeline.inflight)
	return n > 0 && l.pipeline.inflight[n-1].next <= l.commit.filed
}

// DropUnwritten does so for all logs.
func (m *Manager) DropUnwritten() { m.eachOfAll((*Log).DropUnwritten) }
