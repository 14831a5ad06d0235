package storage

import (
	"slices"

	"github.com/lockstep/lockstep/core/record"
)

// writtenTxns has the offsets of the transactional batches that a repair has written, in order.
type writtenTxns struct {
	markers []int64           // without the markers that compaction has emptied
	data    map[int64][]int64 // by producer id
}

func (w *writtenTxns) add(b record.Batch) {
	switch {
	case b.IsControl() && b.Count() > 0:
		w.markers = append(w.markers, b.BaseOffset())
	case b.IsTransactional() && !b.IsControl():
		if w.data == nil {
			w.data = map[int64][]int64{}
		}
		w.data[b.ProducerID()] = append(w.data[b.ProducerID()], b.BaseOffset())
	}
}

func (w *writtenTxns) hasData(t AbortedTxn) bool {
	offsets := w.data[t.ProducerID]
	at, _ := slices.BinarySearch(offsets, t.FirstOffset)
	return at < len(offsets) && offsets[at] < t.LastOffset
}

// indexAborts makes the new segment's transaction index. The source's cleaner may have removed an
// abort marker. Its entry then stays as unmarked if the log may have its records, and else goes.
//
// Counter-example without it: a consumer is told that producer 7 has aborted from offset 34 on. It
// meets no marker at 36, and skips the records that producer 7 has committed at 42.
func (r *repair) indexAborts() {
	var kept []AbortedTxn
	for _, t := range r.seg.aborted.entries {
		_, hasMarker := slices.BinarySearch(r.txns.markers, t.LastOffset)
		if r.omits(t) || !hasMarker && t.FirstOffset >= r.seg.base && !r.txns.hasData(t) {
			continue
		}
		if !hasMarker {
			t.LastStableOffset, r.log.mayBeUnmarked = unmarked, true
		}
		kept = append(kept, t)
	}
	r.made.aborted.entries = kept
}
