package replica

import (
	"time"

	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/scheduler"
	"github.com/twmb/franz-go/pkg/kerr"
)

// RemoteLog is the part of a tiered replica's log that lies below its local start (KIP-405).
type RemoteLog interface {
	// Read returns verified batches from memory. If they are not there, it has them loaded and
	// returns storage.ErrPending, or KAFKA_STORAGE_ERROR if the last load failed. The partition's
	// WakeRemoteReaders follows a load.
	Read(r storage.ReadRequest, withAborted bool) (RemoteRecords, error)
	// FetchWait is how long a fetch waits for a load at least.
	FetchWait() time.Duration
	// FindTimestamp searches the records below the local start. The result's offset is -1 if all
	// are older, and its timestamp is then an upper bound of theirs, or -1 without records.
	// A timeout of 0 is the broker's. done may run before FindTimestamp returns.
	FindTimestamp(timestamp int64, timeout time.Duration, done func(ListOffsetResult))
	// CopiedEnd gives the offset after the last copied record, or -1. Otherwise as FindTimestamp.
	CopiedEnd(timeout time.Duration, done func(end int64, err error))
	// CanRestoreFollowers reports whether a follower can continue after a remote segment.
	CanRestoreFollowers() bool
	// Restore finds such a segment for a follower and calls leader.StartAfter.
	Restore(leader LeaderLog, done func(error))
}

// RemoteRecords is the result of a remote read.
type RemoteRecords struct {
	storage.Slice
	Aborted []storage.AbortedTxn
	// IsLocal says that compaction has left no record before the local start, where the read
	// continues.
	IsLocal bool
}

// OnPartitionChange has f called when a replica's role, log or configuration has changed. f runs in
// the middle of the change and must not change the partition before the turn ends.
func (m *Manager) OnPartitionChange(f func(*Partition)) { m.onPartitionChange = f }

// AwaitMetadata calls done with true when the broker has applied all metadata that is committed
// now, or if the controller has no barriers. It may call done before it returns.
func (m *Manager) AwaitMetadata(done func(bool)) { m.settings.Confirm(done) }

func (p *Partition) tellChanged() {
	if p.m.onPartitionChange != nil {
		p.m.onPartitionChange(p)
	}
}

// SetRemoteLog sets the remote part of the log; nil: none.
func (p *Partition) SetRemoteLog(r RemoteLog) { p.remote = r }

// IsOnline reports whether the replica is hosted and its log is usable.
func (p *Partition) IsOnline() bool { return p.isOnline() && !p.m.stopped }

// IsRemote reports whether only the remote store has an offset.
func (p *Partition) IsRemote(offset int64) bool {
	return offset < p.log.LocalStartOffset() && offset >= p.log.LogStartOffset()
}

// ReadRemote reads from an offset for which IsRemote is true; see RemoteLog.Read.
func (p *Partition) ReadRemote(r storage.ReadRequest, withAborted bool) (RemoteRecords, error) {
	if p.remote == nil {
		return RemoteRecords{}, kerr.KafkaStorageError
	}
	return p.remote.Read(r, withAborted)
}

// WakeRemoteReaders has the fetches look again that wait for the remote store.
func (p *Partition) WakeRemoteReaders() {
	local := p.log.LocalStartOffset()
	p.consumerFetches.wakeRemote(local)
	p.followerFetches.wakeRemote(local)
	p.tellReadable()
}

// AdvanceLogStart moves a leader's log start, for the retention of remote segments.
func (p *Partition) AdvanceLogStart(offset int64) {
	if offset > p.log.LogStartOffset() {
		p.log.AdvanceLogStart(offset)
		p.freeSpace()
		p.checkDeletions()
	}
}

// ReplicatedLogStart is the lowest log start in a leader's ISR, or -1 if one is unknown.
func (p *Partition) ReplicatedLogStart() int64 {
	low := p.log.LogStartOffset()
	for i := range p.lead.followers {
		if f := &p.lead.followers[i]; f.inMaximalISR {
			low = min(low, f.logStartOffset)
		}
	}
	return low
}

// HasLedSince reports whether no clean election can have deposed a leader before an instant: all
// replicas that could succeed it have fetched from it since.
func (p *Partition) HasLedSince(at scheduler.Instant) bool {
	p.creditIdle()
	for i := range p.lead.followers {
		f := &p.lead.followers[i]
		if f.inMaximalISR && (f.logEndOffset == unknownOffset || f.lastFetch <= at) {
			return false
		}
	}
	return !p.IsUnderMinISR()
}
