package record

import (
	"errors"
	"math"
)

// errRecord says that the payload is not the records that the header claims.
var errRecord = errors.New("record: the records do not fit their batch")

// Record is one record. Its bytes alias the batch, or the Scratch it was decompressed into.
type Record struct {
	OffsetDelta    int32
	TimestampDelta int64          // ms after the batch's base timestamp
	Key, Value     []byte         // nil is Kafka's null
	Headers        []RecordHeader // valid until the next record
}

// RecordHeader is one header of a record (KIP-82). A nil value is Kafka's null.
type RecordHeader struct {
	Key, Value []byte
}

// Scratch is memory that Each and Skim use again. The zero value is ready; one user at a time.
type Scratch struct {
	payload []byte
	key     []byte
	headers []RecordHeader
	need    need // of the last batch
}

// Excess returns the window, in bytes, that the last Skim needed, if that was above the limit for
// producers. Else both are 0.
func (s *Scratch) Excess() (window, limit int) {
	if s.need.window <= usualWindow {
		return 0, 0
	}
	if limit = shared.currentLimits().window; s.need.window <= limit {
		return 0, 0
	}
	return s.need.window, limit
}

// Each calls f with the batch's records in order and decompresses first if needed. What f gets is
// valid during the call; without compression Key and Value live as long as the batch. It does not
// check the CRC. scratch may be nil.
//
// It stops at the first error of f and returns it. Other errors: the payload does not decompress,
// or is not exactly Count records.
//
// It holds each record whole, so a broker calls it only for batches that brokers have written.
func (b Batch) Each(scratch *Scratch, f func(Record) error) error {
	if scratch == nil {
		scratch = new(Scratch)
	}
	if b.IsLegacy() || b.Codec() != None {
		return b.eachWalked(scratch, f)
	}
	return b.eachPlain(scratch, math.MaxInt, f)
}

// eachPlain is Each of an uncompressed batch of version 2. A record keeps at most maxHeaders.
func (b Batch) eachPlain(scratch *Scratch, maxHeaders int, f func(Record) error) error {
	payload := b.Payload()
	var r Record
	for n := b.Count(); n > 0; n-- {
		body, rest, ok := cutRecord(payload)
		if !ok || !r.parseBody(body, scratch, maxHeaders) {
			return errRecord
		}
		payload = rest
		if err := f(r); err != nil {
			return err
		}
	}
	if len(payload) != 0 {
		return errRecord
	}
	return nil
}

// Records is how many records the batch has. It reads a compressed legacy one to know; 0 if that cannot be read.
func (b Batch) Records() (n int64) {
	if !b.IsLegacy() || b.Codec() == None {
		return int64(b.Count())
	}
	u := unpacker{who: trusted} // the reach of the legacy codecs is small
	b.openRecords(&u)
	defer u.close()
	if b.walk(&u, func(head) error { n++; return nil }) != nil {
		return 0
	}
	return n
}

// parseBody reads a record without its length; false if it is none.
func (r *Record) parseBody(body []byte, s *Scratch, maxHeaders int) bool {
	c := cursor{p: body[1:]} // the record's attributes are unused
	r.TimestampDelta, r.OffsetDelta = c.varlong(), c.varint()
	return r.parseFields(&c, s, maxHeaders)
}

// parseFields reads the key, the value and the headers, of which it keeps at most maxHeaders.
func (r *Record) parseFields(c *cursor, s *Scratch, maxHeaders int) bool {
	r.Key, r.Value, r.Headers = c.nullable(), c.nullable(), nil
	n := c.varint()
	if n < 0 || int(n) > len(c.p) {
		return false
	}
	for s.headers = s.headers[:0]; n > 0 && !c.bad; n-- {
		h := RecordHeader{Key: c.nullable(), Value: c.nullable()}
		if c.bad = c.bad || h.Key == nil; len(s.headers) < maxHeaders {
			s.headers = append(s.headers, h)
			r.Headers = s.headers
		}
	}
	return !c.bad && len(c.p) == 0
}

// cutRecord cuts the first record's body, at least one byte, off p.
func cutRecord(p []byte) (body, rest []byte, ok bool) {
	length, n := readVarint(p)
	if n == 0 || length < 1 || int(length) > len(p)-n {
		return nil, nil, false
	}
	end := n + int(length)
	return p[n:end:end], p[end:], true
}

// cursor reads off p until something does not fit: then it is bad and all it yields is zero.
type cursor struct {
	p   []byte
	bad bool
}

func (c *cursor) advance(n int) {
	if n == 0 {
		c.bad, c.p = true, nil
		return
	}
	c.p = c.p[n:]
}

func (c *cursor) varint() int32 {
	v, n := readVarint(c.p)
	c.advance(n)
	return v
}

func (c *cursor) varlong() int64 {
	v, n := readVarlong(c.p)
	c.advance(n)
	return v
}

// nullable reads a length and that many bytes; nil for null.
func (c *cursor) nullable() []byte {
	n := int(c.varint())
	if n == -1 {
		return nil
	}
	if c.bad || n < 0 || n > len(c.p) {
		c.bad, c.p = true, nil
		return nil
	}
	v := c.p[:n:n]
	c.p = c.p[n:]
	return v
}
