package backup

import (
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"path"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/invariant"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/admin/seam"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// segmentBytes is the size at which a new segment begins, Kafka's default.
const segmentBytes = 1 << 30

// logCopy is a partition's log as it is written: Kafka's segments without their indexes. The broker
// that opens them makes the indexes.
type logCopy struct {
	partition   event.Partition
	topicID     [16]byte
	isCompacted bool
	isTiered    bool
	rollAt      int64 // the size in bytes at which a new segment begins
	dir         seam.Dir
	name        string // of its directory in dir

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

	files     []File // there is at least one
	bases     []int64
	unwritten []byte // the end of the last file; empty between calls

	tail tail
}

// newLogCopy creates an empty copy that begins at offset 0.
func newLogCopy(dir seam.Dir, p event.Partition, topicID [16]byte) (*logCopy, error) {
	l := &logCopy{partition: p, topicID: topicID, dir: dir, name: p.String()}
	l.producer, l.verifiedIn, l.rollAt = -1, math.MinInt32, segmentBytes
	err := dir.Mkdir(l.name)
	if err == nil {
		err = dir.Append(l.path(partitionFile), []byte("version: 0\ntopic_id: "+idText(topicID)))
	}
	if err != nil {
		return nil, asWriteError(err)
	}
	return l, l.reset()
}

const partitionFile = "partition.metadata"

// asWriteError marks an error of the backup's own disk.
func asWriteError(err error) error {
	if err == nil {
		return nil
	}
	return seam.AsPermanent(fmt.Errorf("cannot write the backup: %w", err))
}

func (l *logCopy) path(file string) string { return path.Join(l.name, file) }

func (l *logCopy) last() *File { return &l.files[len(l.files)-1] }

// reset empties the log.
func (l *logCopy) reset() error {
	l.start, l.next, l.epoch, l.successorsEnd, l.passedTo = 0, 0, -1, 0, 0
	l.skipsRemote = false
	named := l.tail.named
	l.tail = newTail(l.partition.Topic)
	l.tail.named = named
	if len(l.files) == 1 && l.last().Size == 0 && l.bases[0] == 0 {
		return nil
	}
	if err := l.keepSegments(0); err != nil {
		return err
	}
	return l.roll(0)
}

// keepSegments removes all segments but the first n.
func (l *logCopy) keepSegments(n int) (err error) {
	for _, f := range l.files[n:] {
		err = errors.Join(err, l.dir.Remove(l.path(f.Name)))
	}
	l.files, l.bases = l.files[:n], l.bases[:n]
	return asWriteError(err)
}

// roll begins a segment, in place of the last one if that is empty.
func (l *logCopy) roll(base int64) error {
	err := l.flush()
	if n := len(l.files); err == nil && n > 0 && l.last().Size == 0 {
		err = l.keepSegments(n - 1)
	}
	if err != nil {
		return err
	}
	l.files, l.bases = append(l.files, File{Name: segmentName(base)}), append(l.bases, base)
	return asWriteError(l.dir.Append(l.path(l.last().Name), nil))
}

func segmentName(base int64) string { return fmt.Sprintf("%020d.log", base) }

func (l *logCopy) flush() error {
	if len(l.unwritten) == 0 {
		return nil
	}
	err := l.dir.Append(l.path(l.last().Name), l.unwritten)
	l.unwritten = nil
	return asWriteError(err)
}

// sync makes the log durable.
func (l *logCopy) sync() error {
	err := l.dir.Sync(l.path(partitionFile))
	for _, f := range l.files {
		err = errors.Join(err, l.dir.Sync(l.path(f.Name)))
	}
	return asWriteError(errors.Join(err, l.dir.SyncDir(l.name)))
}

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
	var err error
	switch size, base := l.last().Size, l.bases[len(l.bases)-1]; {
	case h.BaseOffset < base:
		// DeleteRecords left the end of this batch. To a broker, a batch that begins before its
		// segment is corrupt.
		err = l.roll(h.BaseOffset)
	case size > 0 && size+int64(len(b)) > l.rollAt, h.LastOffset()-base > math.MaxInt32:
		err = l.roll(h.BaseOffset)
	}
	if err != nil {
		return err
	}
	f := l.last()
	l.unwritten = append(l.unwritten, b...)
	f.Size, f.CRC = f.Size+int64(len(b)), crc32.Update(f.CRC, castagnoli, b)
	l.next = h.NextOffset()
	l.epoch, l.producer = max(l.epoch, h.LeaderEpoch), max(l.producer, h.ProducerID)
	l.tail.add(b, l.position())
	return nil
}

// skipTo moves the end over offsets without records. An empty segment records the new end.
func (l *logCopy) skipTo(offset int64) error {
	l.next, l.tail.hasGap = offset, true
	return l.roll(offset)
}

// startAt continues at an offset below which the leader has deleted all records.
func (l *logCopy) startAt(offset int64) error {
	l.start = offset
	clear(l.tail.open)
	return l.skipTo(offset)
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
	segments int   // how many have records up to here
	last     File  // the last of those, as far as it goes
}

func (l *logCopy) position() position {
	p := position{next: l.next, segments: len(l.files)}
	if l.last().Size == 0 {
		p.segments--
	}
	if p.segments > 0 {
		p.last = l.files[p.segments-1]
	}
	return p
}

// truncate removes the batches that end after an offset of the window.
func (l *logCopy) truncate(end int64) error {
	p := l.tail.positionAt(end)
	invariant.Check(p.next <= end && end <= l.next, "cut of %s at %d, outside of %d to %d",
		l.name, end, p.next, l.next)
	if end == l.next {
		return nil
	}
	if err := l.keepSegments(p.segments); err != nil {
		return err
	}
	if l.next = end; p.segments > 0 {
		*l.last() = p.last
		if err := l.dir.Truncate(l.path(p.last.Name), p.last.Size); err != nil {
			return asWriteError(err)
		}
	}
	if p.segments == 0 || p.next < end || p == l.tail.begin {
		return l.roll(end) // the last batch may end earlier
	}
	return nil
}

// dropBefore removes the segments that end at or below the log's start.
func (l *logCopy) dropBefore(start int64) error {
	for len(l.files) > 1 && l.bases[1] <= start {
		if err := l.dir.Remove(l.path(l.files[0].Name)); err != nil {
			return asWriteError(err)
		}
		l.files, l.bases = l.files[1:], l.bases[1:]
	}
	return nil
}
