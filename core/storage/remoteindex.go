package storage

import (
	"slices"
	"sort"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/network"
)

// RemoteIndex is the indexes of a segment in the remote store.
type RemoteIndex struct {
	Aborted []AbortedTxn

	base    int64
	offsets offsetIndex
	times   timeIndex
}

// ParseRemoteIndex reads the index files of a segment that begins at base and has size bytes. It
// does without an offset or time index that does not parse: a reader then scans the segment.
func ParseRemoteIndex(base, size int64, offsets, times, transactions []byte) (*RemoteIndex, error) {
	aborted, err := parseAborted(transactions, base)
	if err != nil {
		return nil, err
	}
	x := &RemoteIndex{Aborted: aborted, base: base}
	x.offsets, _ = parseIndex(offsets, size)
	x.times, _ = parseTimeIndex(times)
	return x, nil
}

// Thin keeps one entry of the offset index in about every interval bytes, and at most as many of
// the time index. A reader that downloads large blocks has no use for more.
func (x *RemoteIndex) Thin(interval int) {
	var offsets []indexEntry
	last := 0
	for _, e := range x.offsets.entries {
		if int(e.position)-last >= interval {
			offsets, last = append(offsets, e), int(e.position)
		}
	}
	var times []timeEntry
	step := 1 + len(x.times.entries)/(len(offsets)+1)
	for i := step - 1; i < len(x.times.entries); i += step {
		times = append(times, x.times.entries[i])
	}
	x.offsets.entries, x.times.entries = offsets, times
}

// Bytes is the memory that the offset and time indexes take.
func (x *RemoteIndex) Bytes() int64 {
	return int64(8*cap(x.offsets.entries) + 16*cap(x.times.entries))
}

// Lookup returns the position of a batch at or before the first one that ends after offset.
func (x *RemoteIndex) Lookup(offset int64) int64 { return x.offsets.lookup(offset - x.base) }

// Before returns the last indexed position that is not above position, or 0.
func (x *RemoteIndex) Before(position int64) int64 { return x.offsets.before(position) }

// OffsetAt returns the offset of the entry for a position, or -1. It is the last offset of the
// batch there; older versions of Apache Kafka may name a later batch of the same write.
func (x *RemoteIndex) OffsetAt(position int64) int64 {
	entries := x.offsets.entries
	at := sort.Search(len(entries), func(i int) bool { return int64(entries[i].position) >= position })
	if at == len(entries) || int64(entries[at].position) != position {
		return -1
	}
	return x.base + int64(entries[at].relative)
}

// LookupTime returns an offset before which all records are older than timestamp.
func (x *RemoteIndex) LookupTime(timestamp int64) int64 {
	return x.base + x.times.lookup(timestamp-1)
}

// CollectAborted appends the transactions of an index that began below upTo and whose markers lie
// in [from, end). It reports whether no transaction with a later marker can have begun below upTo.
func CollectAborted(to, index []AbortedTxn, from, end, upTo int64) (_ []AbortedTxn, complete bool) {
	first := sort.Search(len(index), func(i int) bool { return index[i].LastOffset >= from })
	last := sort.Search(len(index), func(i int) bool { return index[i].LastOffset >= end })
	part := txnIndex{entries: index[first:last]}
	return part.collect(to, from, upTo)
}

// EndOfUnmarked returns the offset after the first of these transactions whose abort marker was
// compacted away, or upTo; see Log.EndOfAnswer.
func EndOfUnmarked(aborted []AbortedTxn, upTo int64) int64 {
	if at := slices.IndexFunc(aborted, AbortedTxn.isUnmarked); at >= 0 {
		return min(aborted[at].LastOffset+1, upTo)
	}
	return upTo
}

// AddFrame adds whole batches that lie in a cache's frame. The slice retains the frame, and so
// pins all of it.
func (s *Slice) AddFrame(f *network.Frame, batches []byte) {
	f.Retain()
	s.frames = append(s.frames, f)
	s.Chunks = append(s.Chunks, network.Chunk{Bytes: batches, Pinned: cap(f.Bytes)})
	s.Len += len(batches)
}

// FindTimestamp returns the first record from offset from on whose timestamp is ts or later, or -1.
// The slice must lie in memory. It may decompress batches, so it runs off the loop.
func (s *Slice) FindTimestamp(ts, from int64) (offset, timestamp int64, epoch int32, err error) {
	for _, c := range s.Chunks {
		for rest := c.Bytes; len(rest) > 0; {
			var b record.Batch
			if b, rest, err = record.Parse(rest); err != nil {
				return -1, -1, -1, err
			}
			if b.MaxTimestamp() < ts || b.Count() == 0 {
				continue
			}
			if hit, err := firstRecord(b, ts, from, new(oversized)); err != nil || hit.offset >= 0 {
				return hit.offset, hit.timestamp, hit.epoch, err
			}
		}
	}
	return -1, -1, -1, nil
}
