package tier

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/lockstep/lockstep/scheduler"
)

// segment is a remote segment: its metadata, and what this broker has found out about it.
type segment struct {
	remotelog.Segment
	recordedAt int64 // the offset of its first record in the metadata topic

	outcomes     outcomes
	deletedBelow int64 // see logStartHeader

	wasFinished bool
	finishedAt  scheduler.Instant // when this broker read that

	confirmed   confirmation
	failedReads int // read-backs in a row that found an object missing, corrupt or archived
	failedAt    scheduler.Instant
	broken      bool // the last read found an object missing or corrupt
	reported    bool // RemoteSegmentCorrupt was emitted

	doomed   bool              // this leader may have written its DELETE_SEGMENT_STARTED
	removing bool              // a removal runs
	swept    bool              // its objects were deleted once; see removal
	sweptAt  scheduler.Instant // when

	cached *cachedSegment // nil: nothing of it is in memory
}

// lastEpoch is the leader epoch of the segment's last record.
func (s *segment) lastEpoch() int32 {
	if len(s.Epochs) == 0 {
		return -1
	}
	return s.Epochs[len(s.Epochs)-1].Epoch
}

// partitionKey identifies a partition without its topic's name.
type partitionKey struct {
	topicID [16]byte
	index   int32
}

func keyOf(p remotelog.Partition) partitionKey { return partitionKey{p.TopicID, p.Index} }

func (k partitionKey) compare(o partitionKey) int {
	return cmp.Or(bytes.Compare(k.topicID[:], o.topicID[:]), cmp.Compare(k.index, o.index))
}

// remoteLog is the remote segments of one partition.
type remoteLog struct {
	segments []*segment // by start offset, then by age; none is in DeleteFinished
	// deletedUpTo is the highest end of a segment that was finished and then deleted.
	deletedUpTo int64
	// existedAt is an offset of the cluster's metadata log at which the topic existed; 0: unknown.
	existedAt int64
	version   int // changes with each record
}

// table is the state that the records of one partition of the metadata topic describe.
type table struct {
	logs     map[partitionKey]*remoteLog
	segments map[[16]byte]*segment
	isMarked bool // a record had markedHeader
}

func newTable() *table {
	return &table{logs: map[partitionKey]*remoteLog{}, segments: map[[16]byte]*segment{}}
}

// log returns the segments of a partition.
func (t *table) log(key partitionKey) *remoteLog {
	l := t.logs[key]
	if l == nil {
		l = &remoteLog{}
		t.logs[key] = l
	}
	return l
}

// forgetEmpty drops the partitions of deleted topics whose last segment is deleted.
func (t *table) forgetEmpty(img *metadata.Image) {
	for key, l := range t.logs { // order: each is decided alone
		if len(l.segments) == 0 && img.TopicByID(key.topicID) == nil {
			delete(t.logs, key)
		}
	}
}

func (t *table) keys() []partitionKey {
	return slices.SortedFunc(maps.Keys(t.logs), partitionKey.compare)
}

// apply takes the next record. Brokers repeat writes that time out, and a deposed leader may write
// late, so a record that does not advance its segment's state is ignored.
func (t *table) apply(e *entry, now scheduler.Instant) {
	t.isMarked = t.isMarked || e.isMarked
	r := &e.record.Segment
	s := t.segments[r.ID]
	if s != nil {
		s.deletedBelow = max(s.deletedBelow, e.logStart)
	}
	switch {
	case e.record.Type == remotelog.SegmentRecord && s == nil && r.State == remotelog.CopyStarted:
		t.add(&segment{Segment: *r, recordedAt: e.offset, outcomes: e.outcomes})
	case e.record.Type == remotelog.UpdateRecord && s != nil && isLegal(s.State, r.State):
		t.update(s, r, now)
	default:
		return
	}
	l := t.log(keyOf(r.Partition))
	l.existedAt = max(l.existedAt, e.imageOffset)
}

func isLegal(from, to remotelog.State) bool {
	return to == from+1 || from == remotelog.CopyStarted && to == remotelog.DeleteStarted
}

func (t *table) add(s *segment) {
	l := t.log(keyOf(s.Partition))
	at := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].Start > s.Start })
	l.segments = slices.Insert(l.segments, at, s)
	l.version++
	t.segments[s.ID] = s
}

func (t *table) update(s *segment, r *remotelog.Segment, now scheduler.Instant) {
	l := t.log(keyOf(s.Partition))
	l.version++
	s.State = r.State
	switch s.State {
	case remotelog.CopyFinished:
		s.wasFinished, s.finishedAt, s.Custom = true, now, r.Custom
	case remotelog.DeleteStarted:
		if s.wasFinished {
			l.deletedUpTo = max(l.deletedUpTo, s.End+1)
		}
	case remotelog.DeleteFinished:
		delete(t.segments, s.ID)
		l.remove(s)
	}
}

// remove takes constant time for the oldest segment, which is the usual one.
func (l *remoteLog) remove(s *segment) {
	at := slices.Index(l.segments, s)
	copy(l.segments[1:at+1], l.segments[:at])
	l.segments[0], l.segments = nil, l.segments[1:]
}
