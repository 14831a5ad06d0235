package record

import (
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
)

// maxRecords bounds the records of a compressed batch. Compaction holds a bit for each.
const maxRecords = 1 << 24

// ValidateProduce is what a leader checks of a producer's batch before it may enter a log. It
// costs a CRC, a decompression and a walk: call it off the loop. nil, or as Kafka's LogValidator:
//
//	CORRUPT_MESSAGE               the CRC is not that of the bytes
//	INVALID_RECORD                a message of version 0 or 1; a control batch; a base offset that is not 0; a count that is not last offset
//	                              delta + 1; a producer id without epoch or sequence; records that do not
//	                              fill the batch exactly at consecutive offsets
//	INVALID_TIMESTAMP             the producer says LogAppendTime, and not which
//	UNSUPPORTED_COMPRESSION_TYPE  the codec is unknown
//	MESSAGE_TOO_LARGE             gigabytes, millions of records, or too large a window
func ValidateProduce(b Batch) error {
	f, err := InspectProduce(b)
	if err == nil && f.Misnumbered {
		return kerr.InvalidRecord
	}
	return err
}

// InspectProduce is ValidateProduce, and tells what it has seen on its way. A latest timestamp in the header that is not the records' is put
// right, with a new CRC, and so is a batch that says LogAppendTime, which only a leader may: its facts still tell.
// Wrong offset deltas are no error here: such a batch needs ProduceRules.Apply before its append.
func InspectProduce(b Batch) (ProduceFacts, error) {
	f, err := inspectProduce(b)
	if err != nil {
		return f, err
	}
	if f.SaysLogAppendTime = b.IsLogAppendTime(); f.SaysLogAppendTime {
		b.clearLogAppendTime()
	}
	if f.Latest != b.MaxTimestamp() {
		b.setMaxTimestamp(f.Latest)
	}
	return f, nil
}

func inspectProduce(b Batch) (f ProduceFacts, err error) {
	if b.IsLegacy() {
		return f, kerr.InvalidRecord
	}
	if !b.CheckCRC() {
		return f, kerr.CorruptMessage
	}
	if b.Codec() > Zstd {
		return f, kerr.UnsupportedCompressionType
	}
	if !validProduceHeader(b) {
		return f, kerr.InvalidRecord
	}
	if b.IsLogAppendTime() && b.MaxTimestamp() == -1 {
		return f, kerr.InvalidTimestamp
	}
	if b.Codec() == None {
		return b.inspectRecords(b.Payload())
	}
	if b.Count() > maxRecords {
		return f, fmt.Errorf("the compressed batch has %d records, and the limit is %d%w",
			b.Count(), maxRecords, silent{kerr.MessageTooLarge})
	}
	u := unpacker{who: producer}
	b.openRecords(&u)
	defer u.close()
	switch f, err = b.inspectPieces(&u); {
	case errors.Is(err, ErrMemory), errors.Is(err, ErrTooLarge):
		return f, fmt.Errorf("%v%w", err, silent{kerr.MessageTooLarge})
	case err != nil:
		return f, kerr.InvalidRecord
	}
	f.IsCompressed = true
	return f, nil
}

// inspectPieces is inspectRecords of records that come in pieces.
func (b Batch) inspectPieces(u *unpacker) (f ProduceFacts, err error) {
	base, count := b.BaseTimestamp(), b.Count()
	f.begin()
	for delta := int32(0); delta < count && u.err == nil; delta++ {
		u.fill()
		body, rest, ok := cutRecord(u.piece)
		if ok {
			u.piece, ok = rest, f.take(body, delta, base)
		} else {
			ok = f.takePieces(u, delta, base)
		}
		if !ok {
			u.fail(errRecord)
		}
	}
	return f, u.checkEnd()
}

// takePieces is take of a record that lies in several pieces.
func (f *ProduceFacts) takePieces(u *unpacker, delta int32, base int64) bool {
	size := u.varint()
	end := u.pos() + int64(size)
	u.skip(1)
	f.see(base+u.varlong(), size)
	if u.varint() != delta {
		f.Misnumbered = true
	}
	f.Keyless = u.skipField() || f.Keyless
	u.skipField()
	headers := u.varint()
	for ; headers > 0 && u.err == nil && u.pos() < end; headers-- {
		if u.skipField() {
			return false // a header's key cannot be null
		}
		u.skipField()
	}
	return headers == 0 && u.pos() == end
}

// validProduceHeader checks what UnifiedLog and LogValidator.validateBatch do. The last sequence may wrap.
func validProduceHeader(b Batch) bool {
	if b.IsControl() || b.BaseOffset() != 0 {
		return false
	}
	if b.Count() < 1 || b.LastOffsetDelta() != b.Count()-1 {
		return false
	}
	return b.ProducerID() == NoProducerID || b.ProducerID() >= 0 && b.ProducerEpoch() >= 0 && b.BaseSequence() >= 0
}

// inspectRecords checks that payload is exactly the batch's records.
func (b Batch) inspectRecords(payload []byte) (f ProduceFacts, err error) {
	base, count := b.BaseTimestamp(), b.Count()
	f.begin()
	for delta := int32(0); delta < count; delta++ {
		body, rest, ok := cutRecord(payload)
		if !ok || !f.take(body, delta, base) {
			return f, kerr.InvalidRecord
		}
		payload = rest
	}
	if len(payload) != 0 {
		return f, kerr.InvalidRecord
	}
	return f, nil
}

func (f *ProduceFacts) begin() { f.Earliest, f.Latest = math.MaxInt64, math.MinInt64 }

// see takes note of a record's timestamp and size.
func (f *ProduceFacts) see(timestamp int64, size int32) {
	if timestamp != -1 {
		f.Earliest = min(f.Earliest, timestamp)
	}
	f.Latest, f.Largest = max(f.Latest, timestamp), max(f.Largest, size)
}

// take checks that body is exactly a record, and looks at its offset delta, timestamp and key.
func (f *ProduceFacts) take(body []byte, delta int32, base int64) bool {
	c := cursor{p: body[1:]}
	f.see(base+c.varlong(), int32(len(body)))
	if c.varint() != delta {
		f.Misnumbered = true
	}
	f.Keyless = c.nullable() == nil || f.Keyless
	c.nullable()
	headers := c.varint()
	if c.bad || headers < 0 || int(headers) > len(c.p) {
		return false
	}
	for ; headers > 0 && !c.bad; headers-- {
		if c.nullable() == nil {
			return false // a header's key cannot be null
		}
		c.nullable()
	}
	return !c.bad && len(c.p) == 0
}
