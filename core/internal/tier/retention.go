package tier

import (
	"cmp"
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/storage"
)

// applyRetention moves the leader's log start past the remote segments that retention.ms or
// retention.bytes do not keep. The log applies retention itself once its start is on disk.
func (t *partition) applyRetention() { t.replica.ExpireRemote(t.expiredUpTo, t.runTasks) }

func (t *partition) expiredUpTo() int64 {
	log, v := t.log(), t.currentView()
	cfg, start := log.Config(), log.LogStartOffset()
	if v == nil || start >= log.LocalStartOffset() {
		return start
	}
	var sizes sizeIndex
	if cfg.RetentionBytes >= 0 {
		sizes = newSizeIndex(t.pieces(v))
	}
	now := t.m.env.Loop.UnixMilli()
	for _, s := range v.chain {
		isOld := cfg.RetentionMs >= 0 && now-s.retainedSince(&cfg) > cfg.RetentionMs
		isExcess := cfg.RetentionBytes >= 0 && sizes.from(s.end) >= cfg.RetentionBytes
		if s.Start >= log.LocalStartOffset() || s.end > log.HighWatermark() || !isOld && !isExcess {
			break
		}
		start = max(start, s.end)
	}
	return start
}

// retainedSince is the time from which retention.ms counts. The EventTime of a segment's first
// record is that of its last write, or of its copy if the leader knew no other.
func (s *segment) retainedSince(cfg *storage.LogConfig) int64 {
	if cfg.RetainsFromWrite {
		return max(s.MaxTimestamp, s.EventTime)
	}
	return s.MaxTimestamp
}

// piece is a range of committed offsets whose size is known.
type piece struct{ start, end, size int64 }

// pieces returns the segments of both tiers that lie in the committed log as a whole.
func (t *partition) pieces(v *view) (all []piece) {
	committed := t.log().HighWatermark()
	for _, s := range v.spans {
		if s.isWhole() && s.end <= committed {
			all = append(all, piece{s.Start, s.end, int64(s.Size)})
		}
	}
	for _, s := range t.log().Segments() {
		if s.End > s.Base && s.End <= committed {
			all = append(all, piece{s.Base, s.End, s.Size})
		}
	}
	return all
}

// sizeIndex tells how many bytes a log has at least from an offset on. Pieces overlap: replicas
// roll at different offsets, and a copied segment is in both tiers. A sum would count bytes twice
// and delete too much, so the index takes the heaviest choice of pieces that do not overlap.
type sizeIndex struct {
	pieces []piece // by start
	best   []int64 // best[i] is that choice among pieces[i:]
}

func newSizeIndex(pieces []piece) sizeIndex {
	slices.SortStableFunc(pieces, func(a, b piece) int { return cmp.Compare(a.start, b.start) })
	x := sizeIndex{pieces, make([]int64, len(pieces)+1)}
	for i := len(pieces) - 1; i >= 0; i-- {
		x.best[i] = max(x.best[i+1], pieces[i].size+x.from(pieces[i].end))
	}
	return x
}

func (x *sizeIndex) from(offset int64) int64 {
	return x.best[sort.Search(len(x.pieces), func(i int) bool { return x.pieces[i].start >= offset })]
}
