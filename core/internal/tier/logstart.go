package tier

import (
	"encoding/binary"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

// DeleteRecords may leave the log start within a remote segment. The leader records that in the
// metadata topic, so that those records stay deleted after the loss of the last disk. It repeats
// the segment's COPY_SEGMENT_FINISHED record with a header. Apache Kafka ignores the header, but
// applies the record again; see hidesLonger.
//
// The offset belongs to a segment and not to the partition: after an unclean election, other
// records may have the deleted offsets.

// recordLogStart runs on a leader. The leader records only a log start that all in-sync replicas
// have, as for a deletion.
func (t *partition) recordLogStart() {
	start := t.replica.ReplicatedLogStart()
	var last *segment
	all := t.remote().segments
	below := sort.Search(len(all), func(i int) bool { return all[i].Start >= start })
	for _, s := range slices.Backward(all[:below]) {
		isLeaving := s.doomed || s.End < start && t.m.claims.mayDelete()
		if s.State == remotelog.CopyFinished && !isLeaving &&
			sharedEnd(s, t.cachedView.epochs, t.log().LogEndOffset()) >= min(start, s.End+1) &&
			s.lastEpoch() <= t.role.epoch && (last == nil || s.End > last.End) &&
			!hidesLonger(s, all) {
			last = s
		}
	}
	if t.isRecordingStart || last == nil || last.deletedBelow >= min(start, last.End+1) {
		return
	}
	t.isRecordingStart = true
	headers := []record.RecordHeader{{
		Key:   []byte(logStartHeader),
		Value: binary.BigEndian.AppendUint64(nil, uint64(min(start, last.End+1))),
	}}
	records := []remotelog.Record{t.m.update(&last.Segment, remotelog.CopyFinished)}
	t.m.write(t.id, headers, records, func(error) { t.isRecordingStart = false })
}

// hidesLonger reports whether repeating the record of s would make Apache Kafka lose records. Kafka
// keeps only the last finished segment for each leader epoch and start offset. A running copy
// counts, because the copy may finish before the leader writes the record.
func hidesLonger(s *segment, all []*segment) bool {
	for _, other := range all {
		if other.Start > s.End {
			break
		}
		if other.State != remotelog.CopyStarted && other.State != remotelog.CopyFinished {
			continue
		}
		for i, e := range s.Epochs {
			if at := slices.Index(other.Epochs, e); at >= 0 && other.epochEnd(at) > s.epochEnd(i) {
				return true
			}
		}
	}
	return false
}

// epochEnd is the offset after the segment's records of Epochs[i].
func (s *segment) epochEnd(i int) int64 {
	if i+1 < len(s.Epochs) {
		return s.Epochs[i+1].Start
	}
	return s.End + 1
}

// adoptLogStart moves a resumed leader's log start past the recorded deletions of its own records.
func (t *partition) adoptLogStart() {
	v, start := t.currentView(), int64(0)
	for i := 0; v != nil && i < len(v.spans); i++ {
		start = max(start, min(v.spans[i].deletedBelow, v.spans[i].end))
	}
	t.replica.AdvanceLogStart(min(start, t.log().HighWatermark()))
}
