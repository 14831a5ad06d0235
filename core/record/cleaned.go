package record

import (
	"encoding/binary"
	"fmt"
	"math"
)

// What the log cleaner leaves of a batch: Kafka's MemoryRecords.filterTo, to the byte.

// NoDeleteHorizon says that it has not been decided when a batch's tombstones go.
const NoDeleteHorizon = -1

// DeleteHorizon is when the batch's tombstones, or its marker, may be dropped, in ms (KIP-534); NoDeleteHorizon if that has not been decided.
func (b Batch) DeleteHorizon() int64 {
	if !b.HasDeleteHorizon() {
		return NoDeleteHorizon
	}
	return b.BaseTimestamp()
}

// Sieve finds out what of a batch stays and writes it. The zero value is ready; it is used for one batch after the other.
type Sieve struct {
	scratch    Scratch
	keep       []uint64 // a bit for each record
	count      int
	kept       int
	first      int32 // offset delta of the first that stays, of a legacy batch
	tombstones bool
}

// Sift asks keep for each record of the batch. kept is how many stay, tombstones whether one of those has no value. The error is of a
// batch that makes no sense.
func (s *Sieve) Sift(b Batch, keep func(Record) bool) (kept int, tombstones bool, err error) {
	return s.sift(func(f func(Record) error) error { return b.Each(&s.scratch, f) }, keep)
}

// Skim is Sift in bounded memory: keep gets the records as Batch.Skim abridges them.
func (s *Sieve) Skim(b Batch, limit int, keep func(Record) bool) (int, bool, error) {
	return s.sift(func(f func(Record) error) error { return b.Skim(&s.scratch, limit, f) }, keep)
}

func (s *Sieve) sift(each func(func(Record) error) error,
	keep func(Record) bool) (int, bool, error) {
	s.keep, s.count, s.kept, s.tombstones = s.keep[:0], 0, 0, false
	s.scratch.need = need{}
	err := each(func(r Record) error {
		if s.count%64 == 0 {
			s.keep = append(s.keep, 0)
		}
		if keep(r) {
			if s.kept == 0 {
				s.first = r.OffsetDelta
			}
			s.keep[s.count/64] |= 1 << (s.count % 64)
			s.kept++
			s.tombstones = s.tombstones || r.Value == nil
		}
		s.count++
		return nil
	})
	return s.kept, s.tombstones, err
}

// All reports whether all records of the batch stay.
func (s *Sieve) All() bool { return s.kept == s.count }

// AppendKept appends the batch that Sift looked at last, with the records that stay, at least one: its offsets, producer, epoch and codec are
// as they were. deleteHorizon, in ms, becomes its base timestamp, if there is one. A legacy batch becomes one of version 2.
func (s *Sieve) AppendKept(dst []byte, b Batch, deleteHorizon int64) []byte {
	out, err := s.appendKept(dst, b, deleteHorizon, encoderOf(b.Codec(), DefaultLevel), 0)
	if err != nil {
		return append(dst, b...) // Sift has failed too
	}
	return out
}

// Rewrite is AppendKept in bounded memory. The encoder may compress far worse than the producer's.
// Then Rewrite appends nothing, and fails with ErrMemory.
func (s *Sieve) Rewrite(dst []byte, b Batch, deleteHorizon int64) ([]byte, error) {
	const maxGrowth = 3 // a timestamp delta of 10 bytes more than doubles the smallest record
	to, limit := encoderOf(b.Codec(), DefaultLevel), maxGrowth*len(b)+shared.currentLimits().growth
	out, err := s.appendKept(dst, b, deleteHorizon, to, len(dst)+limit)
	window := s.scratch.need.window
	if err == ErrTooLarge && to.codec == Zstd && window > to.window {
		to.window = min(window, usualWindow)
		out, err = s.appendKept(out[:len(dst)], b, deleteHorizon, to, len(dst)+limit)
	}
	switch err {
	case nil:
		return out, nil
	case ErrTooLarge:
		return dst, fmt.Errorf("%w: its %d bytes would grow above the limit of %d", ErrMemory,
			len(b), limit)
	}
	return dst, err
}

func (s *Sieve) appendKept(dst []byte, b Batch, deleteHorizon int64, to toolKind,
	limit int) ([]byte, error) {
	start := len(dst)
	if b.IsLegacy() {
		dst = appendUpgraded(dst, b, s.first)
	} else {
		dst = append(dst, b[:HeaderSize]...)
	}
	var base, latest int64
	dst, err := b.repack(dst, s.scratch.need, to, limit, func(u *unpacker, p *packer) (err error) {
		base, latest, err = s.encode(b, deleteHorizon, u, p)
		return err
	})
	if err != nil {
		return dst, err
	}
	out := Batch(dst[start:])
	attributes := b.Attributes() &^ attrDeleteHorizon
	if deleteHorizon != NoDeleteHorizon {
		attributes |= attrDeleteHorizon
	}
	out.seal(attributes, base, latest, int32(s.kept))
	return dst, nil
}

// encode writes the records that stay, with timestamps as deltas of another base.
func (s *Sieve) encode(b Batch, deleteHorizon int64, u *unpacker,
	records *packer) (base, latest int64, err error) {
	base, latest = deleteHorizon, math.MinInt64
	at := -1
	err = b.walk(u, func(h head) error {
		if at++; s.keep[at/64]&(1<<(at%64)) == 0 {
			return nil
		}
		timestamp := b.BaseTimestamp() + h.timestampDelta
		if b.IsLogAppendTime() {
			timestamp = b.MaxTimestamp()
		}
		if base == NoDeleteHorizon && latest == math.MinInt64 {
			base = timestamp
		}
		latest = max(latest, timestamp)
		h.timestampDelta = timestamp - base
		if b.IsLegacy() {
			h.offsetDelta -= s.first
		}
		return records.copyRecord(b, u, h)
	})
	return base, latest, err
}

// AppendEmpty appends a batch without records that has b's offsets, producer, sequences and epoch.
func AppendEmpty(dst []byte, b Batch) []byte {
	start := len(dst)
	if b.IsLegacy() {
		dst = appendUpgraded(dst, b, 0)
	} else {
		dst = append(dst, b[:HeaderSize]...)
	}
	out := Batch(dst[start:])
	out.seal(b.Attributes()&^(attrCodec|attrDeleteHorizon), -1, b.MaxTimestamp(), 0)
	return dst
}

// seal completes a header whose other fields are as they should be.
func (b Batch) seal(attributes int16, baseTimestamp, maxTimestamp int64, count int32) {
	be := binary.BigEndian
	be.PutUint32(b[posLength:], uint32(len(b)-lengthOverhead))
	be.PutUint16(b[posAttributes:], uint16(attributes))
	be.PutUint64(b[posBaseTimestamp:], uint64(baseTimestamp))
	be.PutUint64(b[posMaxTimestamp:], uint64(maxTimestamp))
	be.PutUint32(b[posCount:], uint32(count))
	b.setCRC()
}
