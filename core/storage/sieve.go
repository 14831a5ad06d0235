package storage

import (
	"fmt"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/record"
)

// cleanMap goes through the dirty part of a log and notes the last offset of each key. It runs off the loop, one chunk at a time.
type cleanMap struct {
	keys offsetMap
	from int64 // the first dirty offset
	txns *cleanTxns
	full bool
	bounds
	scratch       record.Scratch
	keyLimit      int  // see skimmedKey
	isWithinBatch bool // the first batch has filled the map, and keys.latest lies in it
	oversized     oversized
}

// take looks at the whole batches that a chunk begins with and says how many bytes they are.
func (m *cleanMap) take(chunk []byte) (n int, err error) {
	for !m.full {
		b, err := m.next(chunk[n:])
		if b == nil {
			return n, err
		}
		if err := m.note(b); err != nil {
			return n, err
		}
		n += len(b)
	}
	return n, nil
}

// bounds is where batches may lie: their offsets are not covered by their checksums.
type bounds struct{ least, end int64 }

// next is the first batch of b: nil without an error if b ends within it.
func (s *bounds) next(b []byte) (record.Batch, error) {
	first, _, err := record.Parse(b)
	switch {
	case err == record.ErrShort:
		return nil, nil
	case err != nil || !first.CheckCRC() || first.LastOffsetDelta() < 0 || first.BaseOffset() < s.least || first.NextOffset() > s.end:
		return nil, fmt.Errorf("%w: the batch at offset %d, or the next one, is corrupt", ErrCorrupt, s.least)
	}
	s.least = first.NextOffset()
	return first, nil
}

func (m *cleanMap) note(b record.Batch) error {
	if !m.txns.canDiscard(b) && !b.IsControl() {
		err := b.Skim(&m.scratch, m.keyLimit, func(r record.Record) error {
			offset := b.BaseOffset() + int64(r.OffsetDelta)
			if r.Key != nil && offset >= m.from && !m.keys.put(m.keys.hash(r.Key), offset) {
				m.full = true
				m.endBefore(offset)
				return errStop
			}
			return nil
		})
		if m.full {
			return nil
		}
		if err == nil {
			m.oversized.noteExcess(b, &m.scratch)
		} else if !lacksMemory(err) { // else the sieve skips the batch
			return fmt.Errorf("%w: the batch at offset %d: %v", ErrCorrupt, b.BaseOffset(), err)
		}
	}
	if b.LastOffset() >= m.from {
		m.keys.latest = max(m.keys.latest, b.LastOffset())
	}
	return nil
}

// endBefore ends a full map within a batch, if it would cover no batch otherwise.
func (m *cleanMap) endBefore(offset int64) {
	if m.keys.latest < m.from {
		m.keys.latest, m.isWithinBatch = offset-1, true
	}
}

// lastRecord is the end of what a producer wrote: Kafka's LastRecord.
type lastRecord struct {
	lastOffset  int64 // of its last batch of data; -1: only markers are known
	epoch       int16
	retriedFrom int64 // the producer may send its batches from this offset on again
}

// lastRecords is the end of what each producer wrote that the log knows.
func (s *producers) lastRecords(highWatermark int64) map[int64]lastRecord {
	last := make(map[int64]lastRecord, len(s.states))
	for id, p := range s.states { // order: independent entries
		at, from := int64(-1), int64(0)
		if p.count > 0 {
			at = p.batches[p.count-1].LastOffset
		}
		if p.batches[0].LastOffset < highWatermark { // else a truncation may take all of them
			from = p.batches[0].LastOffset
		}
		last[id] = lastRecord{at, p.Epoch, from}
	}
	return last
}

// sieve writes what stays of a log's batches. It runs off the loop, one chunk at a time.
type sieve struct {
	keys        *offsetMap
	keyLimit    int // with which keys was filled
	txns        *cleanTxns
	producers   map[int64]lastRecord
	bounds      // of the segments that are written as one: the batch that ends at their end stays, if empty, so that the log has its end
	nowMs       int64
	retentionMs int64 // delete.retention.ms
	limit       removalLimit
	record      record.Sieve
	skipped     skipped
	oversized   oversized
	audit       *audit // nil: none

	out     []byte // what the last chunk left
	changed bool   // something was not copied as it was
}

// take sifts the whole batches that a chunk begins with and says how many bytes they are.
func (s *sieve) take(chunk []byte) (n int, err error) {
	const maxGrowth = 1 << 20 // the producer may have compressed each batch better
	for s.out = s.out[:0]; len(s.out) <= n+maxGrowth; {
		b, err := s.next(chunk[n:])
		if b == nil {
			return n, err
		}
		from := len(s.out)
		if err := s.sift(b); lacksMemory(err) {
			s.skip(b, err)
		} else if err != nil {
			return n, fmt.Errorf("%w: the batch at offset %d: %v", ErrCorrupt, b.BaseOffset(), err)
		}
		s.audit.compare(b, s.out[from:], s.keyLimit)
		n += len(b)
	}
	return n, nil
}

// skip keeps a batch as it is.
func (s *sieve) skip(b record.Batch, why error) {
	s.out = append(s.out, b...)
	s.audit.skip()
	s.skipped.add(b.BaseOffset())
	s.oversized.set(b, "%v. The cleaner keeps it whole, and keeps all later tombstones", why)
}

// sift is what Kafka's Cleaner.checkBatchRetention and MemoryRecords.filterTo do.
func (s *sieve) sift(b record.Batch) (err error) {
	canDiscard := s.txns.canDiscard(b)
	discard := canDiscard
	if b.IsControl() { // a marker stays for a while after the last of its transaction's data (KIP-534)
		discard = canDiscard && s.limit.allowsMarker(b)
	}
	kept, tombstones := 0, false
	if !discard {
		stays := func(r record.Record) bool { return b.IsControl() || s.stays(b, r) }
		if kept, tombstones, err = s.record.Skim(b, s.keyLimit, stays); err != nil {
			return err
		}
	}
	horizon := b.DeleteHorizon()
	mustSet := (tombstones || canDiscard && b.IsControl()) && horizon == record.NoDeleteHorizon
	switch {
	case kept == 0 && s.staysEmpty(b):
		s.changed = s.changed || b.Count() > 0
		s.out = record.AppendEmpty(s.out, b)
	case kept == 0:
		s.changed = true
	case s.record.All() && !mustSet && !b.IsLegacy(): // Kafka, too, makes those batches of version 2
		s.out = append(s.out, b...)
	default:
		if mustSet {
			horizon = config.Later(s.nowMs, s.retentionMs)
		}
		s.out, err = s.record.Rewrite(s.out, b, horizon)
		s.changed = s.changed || err == nil
	}
	return err
}

// stays reports whether a record is the last of its key and, if it is a tombstone, not yet due.
func (s *sieve) stays(b record.Batch, r record.Record) bool {
	offset := b.BaseOffset() + int64(r.OffsetDelta)
	switch {
	case offset > s.keys.latest:
		return true
	case r.Key == nil:
		return false
	case offset < s.keys.get(s.keys.hash(r.Key)):
		return false
	case offset >= s.skipped.bound(s.limit.offset):
		return true
	}
	return r.Value != nil || !b.HasDeleteHorizon() || s.nowMs < b.DeleteHorizon()
}

// staysEmpty reports whether a batch of which no record stays is needed nevertheless: for the sequences, or the epoch, of its producer,
// or for the log's end.
//
// Counter-example to the first being told by the sequence alone (KAFKA-8335): a coordinator's batches have none.
// To the second (KAFKA-17076): all of the last segment is superseded, and the one after it is empty. A new follower would never
// come to the leader's end.
func (s *sieve) staysEmpty(b record.Batch) bool {
	if b.NextOffset() == s.end {
		return true
	}
	last, active := s.producers[b.ProducerID()]
	switch {
	case !active || b.ProducerID() < 0:
		return false
	case last.lastOffset >= 0 && s.limit.keepsRetries && b.BaseSequence() >= 0:
		return b.LastOffset() >= last.retriedFrom
	case last.lastOffset >= 0:
		return b.LastOffset() == last.lastOffset
	}
	return b.IsControl() && b.ProducerEpoch() == last.epoch
}
