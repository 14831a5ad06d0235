package backup

import (
	"errors"
	"fmt"
	"math"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

// logCopy is how far a partition is copied. Its sink has the records.
type logCopy struct {
	partition   event.Partition
	topicID     [16]byte
	isCompacted bool
	isTiered    bool
	sink        sink
	segments    *segmentFiles // the sink in a backup's directory; nil in a Follower

	start      int64 // the leader has deleted the records below it
	next       int64 // offset that the log continues with
	epoch      int32 // the highest of its batches
	producer   int64 // the highest producer id in it
	verifiedIn int32 // the leader epoch in which the copy is a prefix of the leader's log
	// successorsEnd is where the records end that may have replaced those which compaction removed
	// before they were copied. A copy that ends earlier may lack a key altogether.
	successorsEnd int64

	silent               int   // empty responses in a row
	passedFrom, passedTo int64 // the last offsets that the leader did not send; 0: none

	skipsRemote   bool  // start has moved over records that are in the remote store
	skippedRemote int64 // how many offsets that were, at the cut

	tail tail
}

// sink stores the batches of a copy.
type sink interface {
	// take adds a batch. It may wait in memory until flush.
	take(b record.Batch) error
	flush() error
	// skipTo moves the end over offsets without records.
	skipTo(offset int64) error
	// startAt is skipTo when the leader has deleted all records below the offset.
	startAt(offset int64) error
}

// unverified is the value of verifiedIn that no leader has.
const unverified = math.MinInt32

func newLogCopy(p event.Partition, topicID [16]byte, to sink) *logCopy {
	l := &logCopy{partition: p, topicID: topicID, sink: to, producer: -1, verifiedIn: unverified}
	l.forget()
	return l
}

// forget makes the copy an empty one at offset 0. It does not change the sink.
func (l *logCopy) forget() {
	l.start, l.next, l.epoch, l.successorsEnd, l.passedTo = 0, 0, -1, 0, 0
	l.skipsRemote = false
	named := l.tail.named
	l.tail = newTail(l.partition.Topic)
	l.tail.named = named
}

// check takes the result of a call of the sink. After an error the sink may lack what was taken.
func (l *logCopy) check(err error) error {
	if err != nil {
		l.verifiedIn = unverified
	}
	return err
}

func (l *logCopy) flush() error { return l.check(l.sink.flush()) }

// append takes the whole batches of a response that continue the log and begin below an end, and
// returns their size. If the next batch begins at or above the end, the log continues at the end.
// After a gap in a compacted log it takes the batches up to the response's high watermark.
func (l *logCopy) append(batches []byte, end, highWatermark int64) (size int64, err error) {
	l.silent = 0
	for len(batches) > 0 && l.next < end && err == nil {
		var b record.Batch
		if b, batches, err = record.Parse(batches); errors.Is(err, record.ErrShort) {
			return size, l.flush() // the response ends within the batch
		}
		switch {
		case err != nil:
			err = fmt.Errorf("the leader's batch at offset %d: %w", l.next, err)
			continue
		case b.NextOffset() <= l.next:
			continue // a response begins with the batch that contains the offset
		case l.isCompacted && l.isAfterGap(b.Header()):
			l.tail.hasGap, l.successorsEnd, end = true, highWatermark, max(end, highWatermark)
		}
		if b.BaseOffset() >= end {
			err = l.skipTo(end)
		} else if err = l.take(b); err == nil {
			size += int64(len(b))
		}
	}
	return size, errors.Join(err, l.flush())
}

// isAfterGap reports whether records are missing before a batch or within it.
func (l *logCopy) isAfterGap(h record.Header) bool {
	return h.BaseOffset > l.next || h.Count <= h.LastOffsetDelta
}

func (l *logCopy) take(b record.Batch) error {
	h := b.Header()
	if !h.IsLegacy() && !b.CheckCRC() {
		return fmt.Errorf("the leader's batch at offset %d is corrupt", h.BaseOffset)
	}
	if err := l.check(l.sink.take(b)); err != nil {
		return err
	}
	l.next = h.NextOffset()
	l.epoch, l.producer = max(l.epoch, h.LeaderEpoch), max(l.producer, h.ProducerID)
	l.tail.add(b, l.position())
	return nil
}

// skipTo moves the end over offsets without records.
func (l *logCopy) skipTo(offset int64) error {
	err := l.check(l.sink.skipTo(offset))
	l.next, l.tail.hasGap = offset, true
	return err
}

// startAt continues at an offset below which the leader has deleted all records.
func (l *logCopy) startAt(offset int64) error {
	l.start, l.next, l.tail.hasGap = offset, offset, true
	clear(l.tail.open)
	return l.check(l.sink.startAt(offset))
}

// emptyAnswers is how many empty responses in a row show that a leader has nothing before an
// offset that is on its disk.
const emptyAnswers = 5

// passOver takes an empty response while the log goes on to an end. It reports whether it has
// skipped to that end.
func (l *logCopy) passOver(end int64) (isGap bool, err error) {
	if l.silent++; l.silent < emptyAnswers {
		return false, nil
	}
	l.silent, l.passedFrom, l.passedTo = 0, l.next, end
	return true, l.skipTo(end)
}

// position is a place in a copy at which it can be truncated.
type position struct {
	next     int64 // offset
	segments int   // how many of a backup's files have records up to here
	last     File  // the last of those, as far as it goes
}

func (l *logCopy) position() position {
	if l.segments == nil {
		return position{next: l.next}
	}
	return l.segments.positionAt(l.next)
}
