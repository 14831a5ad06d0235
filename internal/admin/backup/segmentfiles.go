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

const partitionFile = "partition.metadata"

// segmentFiles is the sink of a backup: Kafka's segments without their indexes. The broker that
// opens them makes the indexes.
type segmentFiles struct {
	dir    seam.Dir
	name   string // of the partition's directory in dir
	rollAt int64  // the size in bytes at which a new segment begins

	files     []File // there is at least one
	bases     []int64
	unwritten []byte // the end of the last file
}

// newFileCopy creates an empty copy in a directory. It begins at offset 0.
func newFileCopy(dir seam.Dir, p event.Partition, topicID [16]byte) (*logCopy, error) {
	s := &segmentFiles{dir: dir, name: p.String(), rollAt: segmentBytes}
	err := dir.Mkdir(s.name)
	if err == nil {
		err = dir.Append(s.path(partitionFile), []byte("version: 0\ntopic_id: "+idText(topicID)))
	}
	if err != nil {
		return nil, asWriteError(err)
	}
	l := newLogCopy(p, topicID, s)
	l.segments = s
	return l, s.empty()
}

// asWriteError marks an error of the backup's own disk.
func asWriteError(err error) error {
	if err == nil {
		return nil
	}
	return seam.AsPermanent(fmt.Errorf("cannot write the backup: %w", err))
}

func (s *segmentFiles) path(file string) string { return path.Join(s.name, file) }

func (s *segmentFiles) last() *File { return &s.files[len(s.files)-1] }

// empty leaves one segment without records, at offset 0.
func (s *segmentFiles) empty() error {
	if len(s.files) == 1 && s.last().Size == 0 && s.bases[0] == 0 {
		return nil
	}
	if err := s.keep(0); err != nil {
		return err
	}
	return s.roll(0)
}

// keep removes all segments but the first n.
func (s *segmentFiles) keep(n int) (err error) {
	for _, f := range s.files[n:] {
		err = errors.Join(err, s.dir.Remove(s.path(f.Name)))
	}
	s.files, s.bases = s.files[:n], s.bases[:n]
	return asWriteError(err)
}

// roll begins a segment, in place of the last one if that is empty.
func (s *segmentFiles) roll(base int64) error {
	err := s.flush()
	if n := len(s.files); err == nil && n > 0 && s.last().Size == 0 {
		err = s.keep(n - 1)
	}
	if err != nil {
		return err
	}
	s.files, s.bases = append(s.files, File{Name: segmentName(base)}), append(s.bases, base)
	return asWriteError(s.dir.Append(s.path(s.last().Name), nil))
}

func segmentName(base int64) string { return fmt.Sprintf("%020d.log", base) }

func (s *segmentFiles) take(b record.Batch) (err error) {
	switch size, base := s.last().Size, s.bases[len(s.bases)-1]; {
	case b.BaseOffset() < base:
		// DeleteRecords left the end of this batch. To a broker, a batch that begins before its
		// segment is corrupt.
		err = s.roll(b.BaseOffset())
	case size > 0 && size+int64(len(b)) > s.rollAt, b.LastOffset()-base > math.MaxInt32:
		err = s.roll(b.BaseOffset())
	}
	if err != nil {
		return err
	}
	f := s.last()
	s.unwritten = append(s.unwritten, b...)
	f.Size, f.CRC = f.Size+int64(len(b)), crc32.Update(f.CRC, castagnoli, b)
	return nil
}

func (s *segmentFiles) flush() error {
	if len(s.unwritten) == 0 {
		return nil
	}
	err := s.dir.Append(s.path(s.last().Name), s.unwritten)
	s.unwritten = nil
	return asWriteError(err)
}

// An empty segment records a new end.
func (s *segmentFiles) skipTo(offset int64) error  { return s.roll(offset) }
func (s *segmentFiles) startAt(offset int64) error { return s.roll(offset) }

// sync makes the log durable.
func (s *segmentFiles) sync() error {
	err := s.dir.Sync(s.path(partitionFile))
	for _, f := range s.files {
		err = errors.Join(err, s.dir.Sync(s.path(f.Name)))
	}
	return asWriteError(errors.Join(err, s.dir.SyncDir(s.name)))
}

// positionAt returns the position of the end, whose offset is next.
func (s *segmentFiles) positionAt(next int64) position {
	p := position{next: next, segments: len(s.files)}
	if s.last().Size == 0 {
		p.segments--
	}
	if p.segments > 0 {
		p.last = s.files[p.segments-1]
	}
	return p
}

// truncate removes the batches of a backup's copy that end after an offset of the window.
func (l *logCopy) truncate(end int64) error {
	s, p := l.segments, l.tail.positionAt(end)
	invariant.Check(p.next <= end && end <= l.next, "cut of %s at %d, outside of %d to %d",
		s.name, end, p.next, l.next)
	if end == l.next {
		return nil
	}
	if err := s.keep(p.segments); err != nil {
		return err
	}
	if l.next = end; p.segments > 0 {
		*s.last() = p.last
		if err := s.dir.Truncate(s.path(p.last.Name), p.last.Size); err != nil {
			return asWriteError(err)
		}
	}
	if p.segments == 0 || p.next < end || p == l.tail.begin {
		return s.roll(end) // the last batch may end earlier
	}
	return nil
}

// dropBefore removes the segments that end at or below the log's start.
func (s *segmentFiles) dropBefore(start int64) error {
	for len(s.files) > 1 && s.bases[1] <= start {
		if err := s.dir.Remove(s.path(s.files[0].Name)); err != nil {
			return asWriteError(err)
		}
		s.files, s.bases = s.files[1:], s.bases[1:]
	}
	return nil
}
