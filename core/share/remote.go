package share

import (
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
)

// readRemote acquires records that only the remote store has. It never waits for the store: the
// partition wakes the fetch when they are in memory. It reports false if the next record is local.
func (f *fetch) readRemote(
	p *Partition, leads *replica.Partition, q storage.ReadRequest, end int64, committed bool,
) bool {
	got, err := leads.ReadRemote(q, committed)
	if err == nil && got.Len == 0 && !got.IsLocal && q.UpTo < end && q.MinOneBatch {
		q.MaxBytes, q.UpTo = 1, end // see orOneBatch
		got, err = leads.ReadRemote(q, committed)
	}
	if err != nil || got.Len == 0 {
		return !got.IsLocal
	}
	for _, c := range got.Chunks {
		if len(got.Aborted) > 0 && p.archive(q.Offset, c.Bytes, got.Aborted) {
			f.moved = true // more records may follow the aborted ones
		}
	}
	f.take(p, q.Offset, got.Slice, nil)
	return true
}
