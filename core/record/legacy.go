package record

import (
	"encoding/binary"
	"math"
)

// What Kafka wrote before 0.11: message sets of version 0 and, since 0.10, of version 1, which has
// timestamps (KIP-32). A message is a batch of its own:
//
//	offset int64, size int32, CRC-32 of what follows uint32, magic int8, attributes int8,
//	of version 1: timestamp int64, key and value, each after its size int32, which is -1 for null
//
// Compressed messages are the value of another one, which stands for the last of them: its offset
// is theirs. In version 0 they tell their own offsets, in version 1 they count from the first
// (KIP-31).
//
// No client can write them any more, but a log can hold them for ever. The broker reads them and
// serves them as they are. Compaction makes them batches of version 2.
const (
	posLegacyCRC        = 12
	posLegacyAttributes = posMagic + 1
	posLegacyTimestamp  = posLegacyAttributes + 1 // where version 0 has the key's size
	legacyTimestampSize = 8
	legacyFieldSizes    = 4 + 4
)

// IsLegacy says that the batch is a message of version 0 or 1.
func (b Batch) IsLegacy() bool { return b[posMagic] < magicV2 }

// leastSize is how long the header of a batch of that magic is: no batch is shorter.
func leastSize(magic byte) int {
	switch magic {
	case magicV0:
		return posLegacyTimestamp + legacyFieldSizes
	case magicV1:
		return posLegacyTimestamp + legacyTimestampSize + legacyFieldSizes
	}
	return HeaderSize
}

// legacyAttributes is the codec and the timestamp type; version 0 has none.
func (b Batch) legacyAttributes() int16 {
	if b[posMagic] == magicV0 {
		return int16(b[posLegacyAttributes]) & attrCodec
	}
	return int16(b[posLegacyAttributes]) & (attrCodec | attrLogAppendTime)
}

// legacyTimestamp is that of a compressed set's latest message; -1, none, in version 0.
func (b Batch) legacyTimestamp() int64 {
	if b[posMagic] == magicV0 {
		return -1
	}
	return int64(binary.BigEndian.Uint64(b[posLegacyTimestamp:]))
}

// parseLegacyFields returns the key and the value of a message; false if their sizes do not fit.
func parseLegacyFields(p []byte) (key, value []byte, ok bool) {
	if key, p, ok = cutSized(p); ok {
		value, _, ok = cutSized(p)
	}
	return key, value, ok
}

// legacyHeadSize is the size of what precedes the key of a message.
func legacyHeadSize(magic byte) int { return leastSize(magic) - legacyFieldSizes }

// cutSized cuts a size and that many bytes off p; nil for a size of -1.
func cutSized(p []byte) (field, rest []byte, ok bool) {
	if len(p) < 4 {
		return nil, nil, false
	}
	n := int(int32(binary.BigEndian.Uint32(p)))
	switch p = p[4:]; {
	case n == -1:
		return nil, p, true
	case n < 0 || n > len(p):
		return nil, nil, false
	}
	return p[:n:n], p[n:], true
}

// openSet opens the messages of a legacy batch. Without compression it is its own only message.
func (b Batch) openSet(u *unpacker) {
	_, value, ok := parseLegacyFields(b[legacyHeadSize(b[posMagic]):])
	switch codec := b.Codec(); {
	case !ok:
		u.fail(errRecord)
	case codec == None:
		u.open(None, b)
	case value == nil || codec > Lz4:
		u.fail(errCodec)
	case codec == Lz4:
		u.open(codec, withLz4Checksum(value))
	default:
		u.open(codec, value)
	}
}

// walkSet is walk. Offset deltas are not above 0: they count from the last offset.
func (b Batch) walkSet(u *unpacker, f func(head) error) error {
	first, err := b.firstOfSet(u)
	if err != nil {
		return err
	}
	for u.rewind(); u.fill(); {
		offset, timestamp, end := u.messageHead()
		delta := int32(first + offset - b.BaseOffset())
		u.visit(head{offsetDelta: delta, timestampDelta: timestamp - b.BaseTimestamp(), end: end}, f)
	}
	return u.err
}

// messageHead reads a message up to its key. It fails if the message holds a set of its own.
func (u *unpacker) messageHead() (offset, timestamp, end int64) {
	var buf [posLegacyTimestamp + legacyTimestampSize]byte
	start, m := u.pos(), Batch(buf[:])
	u.appendTo(buf[:0], posLegacyTimestamp)
	size, err := batchSize(m)
	if err != nil || !m.IsLegacy() || m.Codec() != None {
		u.fail(errRecord)
		return 0, 0, 0
	}
	u.appendTo(buf[:posLegacyTimestamp], legacyHeadSize(m[posMagic])-posLegacyTimestamp)
	return m.BaseOffset(), m.legacyTimestamp(), start + int64(size)
}

// firstOfSet checks that the messages of a set are whole, and that their offsets rise to the
// batch's. It returns what their offsets count from.
func (b Batch) firstOfSet(u *unpacker) (int64, error) {
	if b.Codec() == None {
		return 0, u.err
	}
	least, last := int64(math.MaxInt64), int64(-1)
	for u.fill() {
		offset, _, end := u.messageHead()
		if offset <= last {
			u.fail(errRecord)
		}
		u.skip(int(end - u.pos()))
		least, last = min(least, offset), offset
	}
	first := int64(0)
	if b[posMagic] == magicV1 {
		first = b.BaseOffset() - last
	}
	if last < 0 || first < 0 || first+last != b.BaseOffset() || last-least > math.MaxInt32 {
		u.fail(errRecord)
	}
	return first, u.err
}

// appendUpgraded appends a header of version 2 for the end of a legacy batch: the records from the
// offset delta first on. It ends where the batch ended. Sizes, timestamps, count and CRC are for
// seal to fill in.
func appendUpgraded(dst []byte, b Batch, first int32) []byte {
	start := len(dst)
	dst = append(dst, make([]byte, HeaderSize)...)
	h, be := dst[start:], binary.BigEndian
	be.PutUint64(h[posBaseOffset:], uint64(b.BaseOffset()+int64(first)))
	be.PutUint32(h[posLeaderEpoch:], math.MaxUint32)
	h[posMagic] = magicV2
	be.PutUint32(h[posLastOffsetDelta:], uint32(-first))
	be.PutUint64(h[posProducerID:], math.MaxUint64)
	be.PutUint16(h[posProducerEpoch:], math.MaxUint16)
	be.PutUint32(h[posBaseSequence:], math.MaxUint32)
	return dst
}
