package standby

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/internal/admin/backup"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

// gapTime is the timestamp of the markers that StartAt adds.
const gapTime = 0

// batchesAtOnce bounds a log's queues, which keep their largest size. A response may have 100,000
// small batches of one partition.
const batchesAtOnce = 256

// storedLog implements backup.StoredLog.
type storedLog struct {
	*store
	key logKey
}

// with calls f on the loop.
func (s *storedLog) with(f func(l *storage.Log, done func(error))) error {
	return s.run(func(done func(error)) {
		s.open(s.key, func(l *storage.Log, err error) {
			if err != nil {
				done(err)
				return
			}
			f(l, done)
		})
	})
}

// State implements backup.StoredLog.
func (s *storedLog) State() (state backup.LogState, err error) {
	err = s.with(func(l *storage.Log, done func(error)) {
		state = backup.LogState{
			Start: l.LogStartOffset(), End: l.NextOffset(), Epochs: l.Epochs(), Producers: l.Producers(),
		}
		if b := s.bounds[s.key]; b != nil {
			state.Start = max(state.Start, b.lastStart)
		}
		if l.IsRebuilding() {
			done(fmt.Errorf("its producer states are incomplete: %s", describeCorruption(l)))
			return
		}
		done(nil)
	})
	return state, err
}

// Last implements backup.StoredLog.
func (s *storedLog) Last(end int64) (record.Header, error) {
	batch, _, _ := s.read(end-1, end) // the log is empty, or the scrubber will report it
	h, err := record.ParseHeader(batch)
	if err != nil || h.IsLegacy() || h.MaxTimestamp == gapTime {
		return record.Header{}, s.failed()
	}
	return h, nil
}

// read returns some batches from an offset on. If it finds none, there are none before validEnd.
func (s *storedLog) read(from, end int64) (content []byte, validEnd int64, err error) {
	err = s.with(func(l *storage.Log, done func(error)) {
		onRead := func(read storage.Slice, err error) {
			if err != nil {
				done(err)
				return
			}
			read.Gather(func(b []byte, err error) {
				content, validEnd = b, l.ValidUpTo(from, end)
				read.Release()
				done(err)
			})
		}
		r := storage.ReadRequest{
			Offset: from, UpTo: end, MaxBytes: 256 << 10, MinOneBatch: true, Verify: true,
		}
		if read, err := l.Read(r, onRead); err != storage.ErrPending {
			onRead(read, err)
		}
	})
	return content, validEnd, err
}

// Append implements backup.StoredLog.
func (s *storedLog) Append(batches []record.Batch) error {
	if err := s.admit(sizeOf(batches)); err != nil {
		return err
	}
	for some := range slices.Chunk(batches, batchesAtOnce) {
		err := s.with(func(l *storage.Log, done func(error)) {
			s.grown[s.key] += sizeOf(some)
			appendAll(l, some, done)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func sizeOf(batches []record.Batch) (size int64) {
	for _, b := range batches {
		size += int64(len(b))
	}
	return size
}

// appendAll calls done when the batches are durable. It may have appended some before an error.
func appendAll(l *storage.Log, batches []record.Batch, done func(error)) {
	var rejected error
	for _, b := range batches {
		if _, rejected = l.AppendAsFollower(b, nil, nil); rejected != nil {
			break
		}
	}
	l.WhenWritten(func(err error) {
		if l.IsOnline() {
			l.SetHighWatermark(l.LogEndOffset())
		}
		done(cmp.Or(err, rejected))
	})
}

// SkipTo implements backup.StoredLog.
func (s *storedLog) SkipTo(offset int64) error {
	return s.with(func(l *storage.Log, done func(error)) {
		appendAll(l, gap(l.NextOffset(), offset, l.LatestEpoch()), done)
	})
}

// gap returns batches without records for the offsets from one to another.
func gap(from, to int64, leaderEpoch int32) (batches []record.Batch) {
	for from < to {
		b := record.BuildGap(from, int32(min(to-from, math.MaxInt32/2)-1), leaderEpoch)
		batches, from = append(batches, b), b.NextOffset()
	}
	return batches
}

// StartAt implements backup.StoredLog. A log that a cut needs keeps its records, and continues
// after a gap.
//
// The gap may have had the markers of the open transactions. They are aborted within it, so that
// they neither hang nor take in their producers' next records. No later cut begins before its end.
func (s *storedLog) StartAt(offset int64) error {
	return s.with(func(l *storage.Log, done func(error)) {
		from, b := l.NextOffset(), s.bounds[s.key]
		if err := s.noteOvertaken(from, offset); err != nil {
			done(err)
			return
		}
		if b == nil {
			l.TruncateFullyAndStartAt(offset, done)
			return
		}
		var aborts []backup.Marker
		for _, p := range l.Producers() {
			if p.TxnFirstOffset >= 0 {
				aborts = append(aborts, backup.Marker{Producer: p.ProducerID, Epoch: p.Epoch})
			}
		}
		end := from + int64(len(aborts))
		if end > offset {
			done(s.conflict(fmt.Sprintf("the source deleted offsets %d to %d within open "+
				"transactions", from, offset-1)))
			return
		}
		epoch := l.LatestEpoch()
		appendAll(l, append(markers(aborts, from, epoch, gapTime), gap(end, offset, epoch)...), done)
	})
}

// announcement is the first gap of an incident. It is in the saved state before it is in its log,
// so that no crash makes the incident a silent one.
type announcement struct {
	at  time.Time
	log logKey
	end int64
}

// incidentLasts is the time after an announcement in which further gaps get none.
const incidentLasts = time.Minute

// noteOvertaken fails if the follower must save its state before it continues after a gap.
func (s *storedLog) noteOvertaken(from, to int64) error {
	if len(s.bounds) == 0 {
		return nil // a first copy begins where the source does
	}
	text := fmt.Sprintf("the source deleted offsets %d to %d of %s before they were copied", from,
		to-1, s.key.Partition)
	if s.announced.log == s.key {
		from = min(max(from, s.announced.end), to)
	}
	s.news.overtaken, s.news.lastOvertaken = s.news.overtaken+to-from, text
	if now := s.Host.Now(); now.Sub(s.announced.at).Abs() >= incidentLasts {
		s.announced = announcement{now, s.key, to}
		return seam.AsPermanent(errors.New(text))
	}
	return nil
}

// markers returns the batches of markers, from an offset on.
func markers(all []backup.Marker, from int64, leaderEpoch int32, unixMs int64) (
	batches []record.Batch,
) {
	for i, m := range all {
		b := record.BuildMarker(m.Producer, m.Epoch, record.Marker{Commit: m.IsCommit}, unixMs)
		b.SetBaseOffset(from + int64(i))
		b.SetLeaderEpoch(leaderEpoch)
		batches = append(batches, b)
	}
	return batches
}

// Truncate implements backup.StoredLog.
func (s *storedLog) Truncate(offset int64, reason string) error {
	return s.with(func(l *storage.Log, done func(error)) {
		switch b := s.bounds[s.key]; {
		case b != nil && offset < b.lastEnd:
			done(s.conflict(reason))
		case offset < l.CleanedUpTo() || offset <= l.LogStartOffset():
			// The records before it may lack keys, or the source may have kept more.
			l.TruncateFullyAndStartAt(0, done)
		default:
			l.TruncateTo(offset, done)
		}
	})
}

// conflict stops the follower, because it could continue only by changing a kept cut.
func (s *storedLog) conflict(reason string) error {
	s.news.conflict = cmp.Or(s.news.conflict, fmt.Sprintf("%s: %s", s.key.Partition, reason))
	return seam.AsPermanent(fmt.Errorf("the source contradicts the last cut: %s", reason))
}

func describeCorruption(l *storage.Log) string {
	ranges := l.CorruptRanges()
	if len(ranges) == 0 {
		return "they are being rebuilt"
	}
	return fmt.Sprintf("offsets %d to %d are corrupt on this node's disk. To copy the partition "+
		"again, stop the follower and remove its directory", ranges[0].From, ranges[0].To-1)
}
