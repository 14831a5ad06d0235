package tier

import (
	"math"
	"sort"
	"time"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kerr"
)

// FetchWait implements replica.RemoteLog.
func (t *partition) FetchWait() time.Duration { return t.m.dynamic.FetchWait }

// Read implements replica.RemoteLog.
func (t *partition) Read(r storage.ReadRequest, withAborted bool) (replica.RemoteRecords, error) {
	m := t.m
	if m.fetchQuota.IsExceeded(m.now()) {
		return replica.RemoteRecords{}, storage.ErrPending
	}
	got, err := t.read(r)
	if err == nil && withAborted && got.Len > 0 {
		err = t.addAborted(&got, r)
	}
	if err != nil {
		got.Release()
		return replica.RemoteRecords{}, err
	}
	m.fetchQuota.Record(m.now(), got.Len)
	m.meter(t.id.Topic).FetchBytes += int64(got.Len)
	return got, nil
}

// readView returns the view for a reader, or the reader's error.
func (t *partition) readView() (*view, error) {
	if v := t.view(); v != nil {
		return v, nil
	}
	t.refresh()
	if s := t.m.shardOf(t.id); s != nil && s.reads.reported {
		return nil, kerr.KafkaStorageError
	}
	return nil, storage.ErrPending
}

// find returns the span with an offset below the local start.
func (t *partition) find(v *view, offset int64) (span, error) {
	if s, ok := v.spanAt(offset); ok {
		return s, nil
	}
	if t.onMiss(); !t.synced {
		return span{}, storage.ErrPending
	}
	return span{}, kerr.KafkaStorageError
}

// read returns batches of one segment from the cache.
func (t *partition) read(r storage.ReadRequest) (got replica.RemoteRecords, err error) {
	v, err := t.readView()
	if err != nil {
		return got, err
	}
	got.FirstOffset, got.NextOffset, got.UpperBound = r.Offset, r.Offset, r.Offset
	local := t.log().LocalStartOffset()
	for offset := r.Offset; offset < r.UpTo; {
		if offset >= local {
			got.IsLocal = true
			break
		}
		s, err := t.find(v, offset)
		if err != nil {
			return got, err
		}
		b, err := t.m.cache.locate(t.m.cache.open(s.segment, t), offset)
		if err != nil {
			return got, err
		}
		end := min(s.end, local)
		if b == nil || b.batches[b.find(offset)].next > end {
			offset = end // compaction has removed the span's last records
			continue
		}
		r.Offset, r.UpTo = offset, min(r.UpTo, end)
		t.readAhead(v, s, t.serve(&got.Slice, b, r))
		break
	}
	return got, nil
}

// serve adds batches from a block and its ready successors to a slice. It returns the last block
// that it has looked at.
func (t *partition) serve(s *storage.Slice, b *block, r storage.ReadRequest) *block {
	for {
		first := b.find(max(r.Offset, s.NextOffset))
		from := b.position(first)
		end := first + sort.Search(len(b.batches)-first, func(i int) bool {
			e := b.batches[first+i]
			isOnly := s.Len == 0 && i == 0 && r.MinOneBatch
			return e.next > r.UpTo || s.Len+int(e.end)-from > r.MaxBytes && !isOnly
		})
		t.m.cache.touch(b)
		if end == first {
			return b
		}
		bytes := b.frame.Bytes[from:b.position(end):b.position(end)]
		if s.Len == 0 {
			s.FirstOffset = record.Batch(bytes).BaseOffset()
		}
		s.AddFrame(b.frame, bytes)
		s.NextOffset, s.UpperBound = b.batches[end-1].next, b.batches[end-1].next
		b.served, b.finished = true, end == len(b.batches)
		next := b.of.blockAt(b.end)
		if !b.finished || next == nil || !next.ready {
			return b
		}
		b = next
	}
}

// addAborted lists the aborted transactions among the records that were read. Their markers may lie
// in any later segment, also a local one.
func (t *partition) addAborted(got *replica.RemoteRecords, r storage.ReadRequest) error {
	v, local := t.view(), t.log().LocalStartOffset()
	complete := false
	for offset := max(r.Offset, got.FirstOffset); offset < local && !complete; {
		s, err := t.find(v, offset)
		if err != nil {
			return err
		}
		end := min(s.end, local)
		if !s.NoTxnIndex {
			cached := t.m.cache.open(s.segment, t)
			if !cached.hasAborted {
				return t.m.cache.needIndex(cached)
			}
			got.Aborted, complete = storage.CollectAborted(got.Aborted, cached.aborted, offset, end,
				got.NextOffset)
		}
		offset = v.skipUnaborted(end)
	}
	if !complete {
		got.Aborted = append(got.Aborted, t.log().AbortedTxns(r.Offset, got.NextOffset)...)
	}
	if end := storage.EndOfUnmarked(got.Aborted, math.MaxInt64); end < got.NextOffset {
		// See storage.Log.EndOfAnswer. The blocks are in the cache, so the read succeeds again.
		got.Release()
		r.UpTo = end
		var err error
		if *got, err = t.read(r); err != nil || got.Len == 0 {
			return err
		}
		return t.addAborted(got, r)
	}
	return nil
}
