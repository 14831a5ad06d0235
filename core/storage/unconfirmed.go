package storage

import (
	"github.com/lockstep/lockstep/core/internal/recovery"
	"github.com/lockstep/lockstep/core/record"
)

// UnconfirmedBatch is a batch whose offset or leader epoch only another replica can confirm.
type UnconfirmedBatch struct {
	From   int64 // the offset after its predecessor
	header record.Header
}

// Unconfirmed returns such a batch of the last segment while the log is as it was opened, or nil.
func (l *Log) Unconfirmed() *UnconfirmedBatch {
	if l.generation > 0 || l.next != l.openedEnd {
		return nil
	}
	return l.unconfirmed
}

// Allows reports whether another replica's first batch from offset From on is the same, or a later
// one. Compaction may have removed this one there, and it may be a tombstone that this log needs.
func (u *UnconfirmedBatch) Allows(b record.Batch) bool {
	h := &u.header
	if b.CRC() != h.CRC {
		return b.BaseOffset() >= h.NextOffset()
	}
	return b.BaseOffset() == h.BaseOffset && b.LeaderEpoch() == h.LeaderEpoch
}

// noteEdge keeps the headers of the first and the last batch of each run. A wrong epoch begins or
// ends a run.
func (w *walkedSegment) noteEdge(h *record.Header, beginsRun bool) {
	if beginsRun {
		w.edges = append(w.edges, *h, *h)
	}
	w.edges[len(w.edges)-1] = *h
}

// unconfirmed returns the batch for Plan.Unconfirmed, or nil.
func (p *opener) unconfirmed() *UnconfirmedBatch {
	if p.plan.Unconfirmed == recovery.Never {
		return nil
	}
	from := int64(p.plan.Unconfirmed)
	for _, h := range p.walks[len(p.plan.Kept)-1].edges {
		if h.NextOffset() > from {
			return &UnconfirmedBatch{from, h}
		}
	}
	return nil
}
