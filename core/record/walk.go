package record

import (
	"crypto/sha256"
	"math"
)

// MaxRecord bounds the records that Each reads out of a compressed batch.
const MaxRecord = 256 << 20

// head is the beginning of a record in any format. Its key follows.
type head struct {
	offsetDelta    int32
	timestampDelta int64
	end            int64 // the position after the record
}

func (h head) record() Record {
	return Record{OffsetDelta: h.offsetDelta, TimestampDelta: h.timestampDelta}
}

// openRecords opens the batch's records, or its messages.
func (b Batch) openRecords(u *unpacker) {
	if b.IsLegacy() {
		b.openSet(u)
		return
	}
	u.open(b.Codec(), b.Payload())
}

// walk calls f with the head of each record, and skips what f does not read of it. It returns the
// first error of u or f.
func (b Batch) walk(u *unpacker, f func(head) error) error {
	if b.IsLegacy() {
		return b.walkSet(u, f)
	}
	for n := b.Count(); n > 0 && u.err == nil; n-- {
		u.visit(u.recordHead(), f)
	}
	return u.checkEnd()
}

// recordHead reads a record of version 2 up to its key.
func (u *unpacker) recordHead() head {
	if body, rest, ok := cutRecord(u.piece); ok { // as most are
		c := cursor{p: body[1:]}
		h := head{timestampDelta: c.varlong(), offsetDelta: c.varint()}
		h.end = u.end - int64(len(rest))
		if u.piece = u.piece[len(u.piece)-len(rest)-len(c.p):]; len(c.p) == 0 {
			u.fail(errRecord)
		}
		return h
	}
	size := u.varint()
	end := u.pos() + int64(size)
	u.skip(1) // the record's attributes are unused
	h := head{timestampDelta: u.varlong(), offsetDelta: u.varint(), end: end}
	if u.left(h) <= 0 {
		u.fail(errRecord)
	}
	return h
}

// visit calls f, and goes to the end of the record.
func (u *unpacker) visit(h head, f func(head) error) {
	if u.err != nil {
		return
	}
	if err := f(h); err != nil {
		u.fail(err)
	}
	u.endRecord(h)
}

func (u *unpacker) endRecord(h head) {
	if left := u.left(h); left < 0 {
		u.fail(errRecord)
	} else if left > 0 {
		u.skip(left)
	}
}

// left is the number of unread bytes of a record.
func (u *unpacker) left(h head) int { return int(h.end - u.pos()) }

// retained is how many bytes of earlier records Each leaves in a Scratch.
const retained = 4 << 20

// eachWalked is Each of a batch that is compressed or legacy.
func (b Batch) eachWalked(s *Scratch, f func(Record) error) error {
	u := unpacker{who: trusted}
	b.openRecords(&u)
	defer func() { s.need = u.need; u.close() }()
	s.payload = s.payload[:0]
	return b.walk(&u, func(h head) error {
		if b.Codec() == None {
			return b.deliver(s, h, u.next(u.left(h)), math.MaxInt, f)
		}
		if u.left(h) > MaxRecord {
			return ErrTooLarge
		}
		if len(s.payload) > retained {
			s.payload = s.payload[:0]
		}
		start := len(s.payload)
		if s.payload = u.appendTo(s.payload, u.left(h)); u.err != nil {
			return u.err
		}
		return b.deliver(s, h, s.payload[start:], math.MaxInt, f)
	})
}

// deliver calls f with the record whose fields are p.
func (b Batch) deliver(s *Scratch, h head, p []byte, maxHeaders int, f func(Record) error) error {
	r := h.record()
	var ok bool
	if b.IsLegacy() {
		r.Key, r.Value, ok = parseLegacyFields(p)
	} else {
		ok = r.parseFields(&cursor{p: p}, s, maxHeaders)
	}
	if !ok {
		return errRecord
	}
	return f(r)
}

// skimmedHeaders is the most headers of a record that Skim returns.
const skimmedHeaders = 16

// Skim is Each in bounded memory, for batches that clients have written. It may wait for a
// decoder, so call it off the loop. ErrMemory says that no decoder can read the batch.
//
// Large records are abridged, but a field keeps its nullness, and keys keep their equality:
//
//   - A key of more than limit bytes becomes its first limit bytes and the SHA-256 of the rest.
//   - A value of more than limit bytes may be cut to limit+1 bytes.
//   - A record has at most its first 16 headers. One of more than limit bytes may have none.
//
// With a limit of 0, every record and every compressed block counts as large.
func (b Batch) Skim(scratch *Scratch, limit int, f func(Record) error) error {
	if scratch == nil {
		scratch = new(Scratch)
	}
	s := scratch
	abridged := func(r Record) error {
		if len(r.Key) > limit {
			sum := sha256.Sum256(r.Key[limit:])
			s.key = append(append(s.key[:0], r.Key[:limit]...), sum[:]...)
			r.Key = s.key
		}
		return f(r)
	}
	if limit > 0 && !b.IsLegacy() && b.Codec() == None { // all records are in memory already
		s.need = need{}
		return b.eachPlain(s, skimmedHeaders, abridged)
	}
	u := unpacker{who: worker, inPieces: limit == 0}
	b.openRecords(&u)
	defer u.close()
	err := b.walk(&u, func(h head) error {
		switch size := u.left(h); {
		case u.inPieces:
		case size <= len(u.piece):
			return b.deliver(s, h, u.next(size), skimmedHeaders, abridged)
		case size <= limit:
			if s.payload = u.appendTo(s.payload[:0], size); u.err != nil {
				return u.err
			}
			return b.deliver(s, h, s.payload, skimmedHeaders, f)
		}
		if r := b.abridge(&u, s, h, limit); u.err == nil {
			return f(r)
		}
		return u.err
	})
	s.need = u.need
	return err
}

// abridge reads the key and the beginning of the value of a large record.
func (b Batch) abridge(u *unpacker, s *Scratch, h head, limit int) Record {
	r := h.record()
	if n := b.fieldSize(u); n >= 0 {
		if s.key = u.appendTo(emptied(s.key), min(n, limit)); n > limit {
			hash := sha256.New()
			u.feed(n-limit, func(p []byte) bool { hash.Write(p); return true })
			s.key = hash.Sum(s.key)
		}
		r.Key = s.key
	}
	n := b.fieldSize(u)
	if n > u.left(h) {
		u.fail(errRecord)
	}
	if n >= 0 {
		s.payload = u.appendTo(emptied(s.payload), min(n, limit+1))
		r.Value = s.payload
	}
	return r
}

// emptied is p without its bytes, and never nil, which would be Kafka's null.
func emptied(p []byte) []byte {
	if p == nil {
		return []byte{}
	}
	return p[:0]
}

// fieldSize reads the size of a key or a value in the batch's format; -1 for null.
func (b Batch) fieldSize(u *unpacker) int {
	if b.IsLegacy() {
		return u.legacyFieldSize()
	}
	return u.fieldSize()
}
