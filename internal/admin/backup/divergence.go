package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kerr"
)

// verify implements destination.
func (f *Follower) verify(l *logCopy, lead leadership) error {
	k := keptOf(l)
	if k.log == nil {
		return f.verifyUnstored(k, lead)
	}
	for {
		state, err := k.reload(lead.epoch)
		if err != nil {
			return err
		}
		if n := len(state.Epochs); n > 0 && state.Epochs[n-1].Epoch > lead.epoch {
			return k.startOver(fmt.Sprintf("its leader epoch is %d, and was %d: the source was reset "+
				"to an earlier state", lead.epoch, state.Epochs[n-1].Epoch))
		}
		end, err := f.cluster.commonEnd(lead, &state, l.isCompacted)
		if err != nil {
			return err
		}
		if end >= state.End {
			return f.verifyLast(k, lead)
		}
		err = k.log.Truncate(end, fmt.Sprintf("its leader in epoch %d lacks the records from offset "+
			"%d on: an unclean election or a lost disk has removed them", lead.epoch, end))
		if err != nil {
			return err
		}
	}
}

// verifyLast compares the last batch of a log, because a leader epoch may be used twice:
//
//  1. The follower copies offsets 1 and 2 in leader epoch 5.
//  2. The source is reset to an older snapshot of its disks.
//  3. It reaches epoch 5 again, and writes other records at offsets 1 to 3.
func (f *Follower) verifyLast(k *keptLog, lead leadership) error {
	own, err := k.log.Last(k.copy.next)
	if err != nil || own.Count == 0 {
		return err
	}
	b, err := f.cluster.batchFrom(lead, own.NextOffset()-1)
	if b == nil || b.IsLegacy() || !b.CheckCRC() || b.BaseOffset() >= own.NextOffset() ||
		couldBeSame(own, b.Header()) {
		return err
	}
	return k.startOver(fmt.Sprintf("its leader has another batch at offset %d: the source was "+
		"reset to an earlier state", own.BaseOffset))
}

// batchFrom returns the leader's first batch from an offset on, or nil if it has none to give.
func (c *cluster) batchFrom(lead leadership, offset int64) (record.Batch, error) {
	got, err := c.fetch(lead, offset, 1)
	switch {
	case slices.Contains(unreadable, err):
		return nil, nil
	case got == nil || err != nil:
		return nil, cmp.Or(err, errThrottled)
	}
	if b, _, err := record.Parse(got.RecordBatches); err == nil {
		return b, nil
	}
	return nil, nil
}

// unreadable are the errors of a leader that has deleted or lost a batch.
var unreadable = []error{
	kerr.OffsetOutOfRange, kerr.CorruptMessage, kerr.KafkaStorageError, kerr.UnknownServerError,
}

// couldBeSame compares what compaction does not change in a batch.
func couldBeSame(a, b record.Header) bool {
	isWhole := a.Count > a.LastOffsetDelta && b.Count > b.LastOffsetDelta
	return b.Count == 0 || a.LastOffsetDelta == b.LastOffsetDelta && a.ProducerID == b.ProducerID &&
		a.BaseSequence == b.BaseSequence && (!isWhole || a.MaxTimestamp == b.MaxTimestamp)
}

// distrust makes the follower verify a copy again. Its leader did not respond, and may be reset.
func distrust(l *logCopy) { l.verifiedIn, keptOf(l).hasMissed = unverified, true }

// verifyUnstored is verify for a log that is read only for its transactions.
func (f *Follower) verifyUnstored(k *keptLog, lead leadership) error {
	l := k.copy
	if l.epoch >= 0 && !k.hasMissed {
		isPrefix, err := f.cluster.hasPrefix(lead, l.epoch, l.next)
		if isPrefix || err != nil {
			l.successorsEnd = min(l.successorsEnd, l.next)
			return err
		}
	}
	l.forget()
	k.hasMissed = false
	k.noteEmpty()
	if l.partition.Topic == config.TransactionState {
		return nil
	}
	// No transaction is open below the last stable offset.
	stable, err := f.cluster.listOffsets([]leadership{lead}, lastStable)
	l.next = stable[l.partition].at
	return err
}

// commonEnd returns an offset from which on a stored log differs from the leader's, or its end. An
// earlier offset may differ, too: the caller truncates the log and asks again (KIP-279).
func (c *cluster) commonEnd(lead leadership, own *LogState, isCompacted bool) (int64, error) {
	if own.End == 0 {
		return 0, nil
	}
	if own.Start >= own.End || len(own.Epochs) == 0 { // there is no epoch to compare
		ends, err := c.listOffsets([]leadership{lead}, latest)
		return ends[lead.partition].at, err
	}
	theirs, err := c.endOfEpoch(lead, own.Epochs[len(own.Epochs)-1].Epoch)
	if err != nil {
		return 0, err
	}
	if theirs.at < 0 {
		return 0, errors.New("the leader does not know the leader epoch of the last copied batch")
	}
	for i, e := range own.Epochs {
		if e.Epoch <= theirs.epoch {
			continue
		}
		isShared := i > 0 && own.Epochs[i-1].Epoch == theirs.epoch
		if isCompacted && isShared && theirs.at >= own.End {
			return c.endAfterGap(lead, e.Start, own.End)
		}
		return min(theirs.at, e.Start), nil
	}
	return theirs.at, nil
}

// endAfterGap is commonEnd for the offsets [from, to), whose epochs the leader does not know. A
// replica that has copied a compacted log lacks the epochs of which no batch was left. So the logs
// differ only if the leader has a batch there. Without a later batch as proof they count as
// different, because a standby that stops loses nothing.
func (c *cluster) endAfterGap(lead leadership, from, to int64) (int64, error) {
	b, err := c.batchFrom(lead, from)
	if b != nil && b.BaseOffset() >= to {
		return to, nil
	}
	return from, err
}
