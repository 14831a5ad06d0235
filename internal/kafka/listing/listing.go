// Package listing replays the records of __remote_log_metadata for tools that inspect a cluster.
package listing

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// Listing has the remote segments of all partitions. The zero value is empty.
type Listing struct {
	byID        map[[16]byte]*Segment
	byPartition map[remotelog.Partition][]*Segment
}

// Segment is a remote segment in its latest state.
type Segment struct {
	remotelog.Segment
	WasFinished bool // its copy finished; its deletion may have begun later
}

// Add replays batches of one partition of the topic, and returns the offset after the last whole
// batch, or -1 if there is none. It skips the records that brokers skip: those that do not parse,
// and those that do not advance a segment's state.
func (l *Listing) Add(batches []byte) (next int64, err error) {
	for next = -1; len(batches) > 0; {
		b, rest, err := record.Parse(batches)
		if errors.Is(err, record.ErrShort) {
			break
		}
		if err == nil && !b.CheckCRC() {
			err = fmt.Errorf("the batch at offset %d is corrupt", b.BaseOffset())
		}
		if err == nil && !b.IsControl() {
			err = b.Each(nil, l.replay)
		}
		if err != nil {
			return next, err
		}
		next, batches = b.NextOffset(), rest
	}
	return next, nil
}

func (l *Listing) replay(raw record.Record) error {
	r, err := remotelog.ParseRecord(raw.Value)
	switch s := l.byID[r.Segment.ID]; {
	case err != nil:
	case r.Type == remotelog.SegmentRecord && s == nil:
		l.insert(&Segment{r.Segment, r.Segment.State == remotelog.CopyFinished})
	case r.Type == remotelog.UpdateRecord && s != nil && r.Segment.State > s.State:
		s.State, s.Custom = r.Segment.State, r.Segment.Custom
		s.WasFinished = s.WasFinished || s.State == remotelog.CopyFinished
	}
	return nil
}

func (l *Listing) insert(s *Segment) {
	if l.byID == nil {
		l.byID, l.byPartition = map[[16]byte]*Segment{}, map[remotelog.Partition][]*Segment{}
	}
	l.byID[s.ID] = s
	l.byPartition[s.Partition] = append(l.byPartition[s.Partition], s)
}

// Segments returns a partition's segments in all states, by their start offsets.
func (l *Listing) Segments(p remotelog.Partition) []*Segment {
	segments := slices.Clone(l.byPartition[p])
	slices.SortStableFunc(segments, func(a, b *Segment) int { return cmp.Compare(a.Start, b.Start) })
	return segments
}

// Size returns about how many bytes the records between two offsets take, the second excluded.
// Offsets that several segments have count once.
func (l *Listing) Size(p remotelog.Partition, from, to int64) (size int64) {
	for _, s := range l.Segments(p) {
		begin, end := max(s.Start, from), min(s.End+1, to)
		if s.State == remotelog.CopyFinished && begin < end {
			size += int64(float64(s.Size) * float64(end-begin) / float64(s.End+1-s.Start))
			from = end
		}
	}
	return size
}
