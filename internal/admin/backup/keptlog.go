package backup

import (
	"errors"
	"fmt"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// Store has the logs of a Follower.
type Store interface {
	// Hosts reports whether the store is to have a partition's records.
	Hosts(p event.Partition, topicID [16]byte) bool
	// Log does no I/O.
	Log(p event.Partition, topicID [16]byte) StoredLog
	// Configure gets the effective values of storeKeys, by topic. The source had them after the
	// last cut.
	Configure(topics map[string]map[string]string) error
}

// StoredLog is a partition in a Store. A change is durable when its call returns. The calls for
// different logs may run in parallel.
type StoredLog interface {
	// State creates the log if necessary. It precedes all other calls, and follows each error.
	State() (LogState, error)
	// Last returns the header of the source's batch that the log ends with; zero: there is none.
	// end is the End of its State.
	Last(end int64) (record.Header, error)
	// Append returns storage.ErrEpochOutOfOrder if the batches cannot follow those of the log.
	Append(batches []record.Batch) error
	// SkipTo moves the end over offsets without records.
	SkipTo(offset int64) error
	// StartAt is SkipTo when the source has deleted all records below the offset.
	StartAt(offset int64) error
	// Truncate removes the records from an offset on. It may refuse, with a permanent error.
	Truncate(offset int64, reason string) error
}

// LogState is what a follower continues a stored log with.
type LogState struct {
	Start, End int64 // the source has deleted the records below Start
	Epochs     []storage.EpochEntry
	Producers  []storage.ProducerState
}

// keptLog is the sink of a Follower.
type keptLog struct {
	copy    *logCopy
	host    seam.Host
	log     StoredLog // nil: the records are dropped
	pending []record.Batch

	epoch int32 // the leader epoch of the last reload
	// overtakenTo is the end of the offsets that the leader of that epoch deleted before they were
	// copied.
	overtakenTo int64
	endAtCut    int64 // of the copy, when the last cut was found

	deleteRetention time.Duration // of a compacted topic
	caughtUp        time.Time     // when the copy last had all records, or none
	isFirstCopy     bool          // it had none then
	mayKeepDeleted  bool          // see checkGap; Remarks has not reported it yet
	hasMissed       bool          // of a log that is not stored: the copy must begin again
}

func keptOf(l *logCopy) *keptLog { return l.sink.(*keptLog) }

// reload makes the copy continue at the end of the stored log.
func (k *keptLog) reload(epoch int32) (LogState, error) {
	k.pending = nil
	state, err := k.log.State()
	if err != nil {
		return state, err
	}
	l, successorsEnd := k.copy, k.copy.successorsEnd
	l.forget()
	l.next = state.End
	if k.epoch == epoch {
		l.successorsEnd = successorsEnd
	} else {
		k.epoch, k.overtakenTo = epoch, 0 // each cut of this epoch begins after all of that
	}
	if state.End == 0 {
		k.noteEmpty()
	}
	for _, p := range state.Producers {
		l.producer = max(l.producer, p.ProducerID)
		if p.TxnFirstOffset >= 0 {
			l.tail.open[p.ProducerID] = run{first: p.TxnFirstOffset, last: lastBase(&p), epoch: p.Epoch}
		}
	}
	return state, nil
}

// lastBase is the base offset of the last batch of a producer with an open transaction.
func lastBase(p *storage.ProducerState) int64 {
	batches := p.Batches()
	if len(batches) == 0 {
		return p.TxnFirstOffset
	}
	last := batches[len(batches)-1]
	return max(last.LastOffset-int64(last.OffsetDelta), p.TxnFirstOffset)
}

func (k *keptLog) noteCaughtUp(at time.Time) { k.caughtUp, k.isFirstCopy = at, false }

func (k *keptLog) noteEmpty() { k.caughtUp, k.isFirstCopy = k.host.Now(), true }

// checkGap empties the copy if a gap may hide a tombstone or a marker.
//
//  1. The follower copies a record with key K, and stops.
//  2. A producer deletes K. After delete.retention.ms the source removes the tombstone.
//  3. The follower continues after the gap. A promoted cluster would have K again.
//
// A first copy that takes so long would take as long again. It continues, with a remark.
func (k *keptLog) checkGap() error {
	if !k.copy.isCompacted || k.host.Now().Sub(k.caughtUp) <= k.deleteRetention {
		return nil
	}
	if k.isFirstCopy {
		k.mayKeepDeleted = k.mayKeepDeleted || k.log != nil && k.copy.epoch >= 0
		return nil
	}
	return k.startOver(fmt.Sprintf("the standby was behind for longer than delete.retention.ms "+
		"(%d), and the source has compacted records after offset %d, maybe with tombstones",
		k.deleteRetention.Milliseconds(), k.copy.next))
}

// startOver empties the log. Its error makes the follower verify the copy again.
func (k *keptLog) startOver(reason string) error {
	k.pending = nil
	if k.log == nil {
		k.hasMissed = true
	} else if err := k.log.Truncate(0, reason); err != nil {
		return err
	}
	return errors.New(reason)
}

func (k *keptLog) take(b record.Batch) error {
	if k.copy.isAfterGap(b.Header()) {
		if err := k.checkGap(); err != nil {
			return err
		}
	}
	if k.log != nil {
		k.pending = append(k.pending, b)
	}
	return nil
}

func (k *keptLog) flush() error {
	batches := k.pending
	if k.pending = nil; batches == nil {
		return nil
	}
	err := k.log.Append(batches)
	if errors.Is(err, storage.ErrEpochOutOfOrder) || errors.Is(err, storage.ErrUnexpectedOffset) {
		return k.startOver(fmt.Sprintf("its leader's batch at offset %d does not continue the "+
			"copied ones", batches[0].BaseOffset()))
	}
	return err
}

func (k *keptLog) skipTo(offset int64) error {
	if err := k.checkGap(); err != nil || k.log == nil {
		return err
	}
	if err := k.flush(); err != nil {
		return err
	}
	return k.log.SkipTo(offset)
}

func (k *keptLog) startAt(offset int64) error {
	if k.overtakenTo = offset; k.log == nil {
		return nil
	}
	return k.log.StartAt(offset)
}
