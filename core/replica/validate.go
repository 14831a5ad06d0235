package replica

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/network"
)

// A leader validates the batches that it reads from its disk for a follower. Apache Kafka and older
// releases do not, so the follower validates them too. The CRC covers neither offsets nor epochs.

// appendValid appends the batches of a response up to the leader's epoch. Those below the leader's
// high watermark may have been on its disk for long.
func (f *following) appendValid(
	batches []byte, highWatermark int64, isValidated bool, frame *network.Frame,
) {
	switch {
	case f.awaited.offset >= highWatermark:
		f.append(batches, frame)
	case len(batches) == 0:
		f.reject(fmt.Errorf("%w: a committed batch has a later epoch than the leader's %d",
			storage.ErrEpochOutOfOrder, f.p.leaderEpoch))
	case isValidated:
		f.append(batches, frame)
	default:
		f.append(confirmed(batches), frame)
	}
}

// confirmed holds back a last batch that follows a gap or begins an epoch. The next response begins
// with that batch, and its successor there confirms or contradicts it.
func confirmed(batches []byte) []byte {
	var previous, last record.Batch
	for rest := batches; len(rest) > 0; {
		b, after, err := record.Parse(rest)
		if err != nil {
			return batches // the log rejects them
		}
		previous, last, rest = last, b, after
	}
	if previous == nil ||
		last.BaseOffset() == previous.NextOffset() && last.LeaderEpoch() == previous.LeaderEpoch() {
		return batches
	}
	return batches[:len(batches)-len(last)]
}

// reject backs off after batches that do not continue the log, and reports the corrupt ones.
func (f *following) reject(err error) {
	p := f.p
	if errors.Is(err, storage.ErrOffsetsOutOfOrder) || errors.Is(err, storage.ErrEpochOutOfOrder) ||
		errors.Is(err, kerr.CorruptMessage) {
		p.m.corruption.RejectedFetches++
		p.emit(event.FetchRejected, p.leaderID, p.log.LogEndOffset(), err.Error())
	}
	f.delay(p.m.cfg.FetchBackoff)
}
