// Package oracle rebuilds derived state from the bytes of logs: indexes, producer state and the
// metadata image. It follows Kafka's published formats and imports nothing of core/, so a mistake
// that all nodes make alike still shows as a difference.
//
// It also decodes the records and objects of the remote tier.
package oracle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
)

var be = binary.BigEndian

// Positions in the header of a record batch of magic 2.
const (
	lengthAt        = 8
	leaderEpochAt   = 12
	magicAt         = 16
	attributesAt    = 21
	lastDeltaAt     = 23
	baseTimestampAt = 27
	maxTimestampAt  = 35
	producerIDAt    = 43
	producerEpochAt = 51
	baseSequenceAt  = 53
	countAt         = 57
	headerSize      = 61
)

// Bits of a batch's attributes.
const (
	codecBits        = 0x07
	logAppendTimeBit = 0x08
	transactionalBit = 0x10
	controlBit       = 0x20
)

// Batch is the bytes of one whole record batch of magic 2.
type Batch []byte

// Batches iterates over the batches in a file, each with its position. It stops at the first bytes
// that are not a whole batch of magic 2. It does not verify checksums.
func Batches(file []byte) iter.Seq2[int, Batch] {
	return func(yield func(int, Batch) bool) {
		for position := 0; len(file)-position >= headerSize; {
			rest := file[position:]
			size := int64(be.Uint32(rest[lengthAt:])) + leaderEpochAt
			if rest[magicAt] != 2 || size < headerSize || size > int64(len(rest)) {
				return
			}
			if !yield(position, Batch(rest[:size])) {
				return
			}
			position += int(size)
		}
	}
}

// BaseOffset is the offset of the first record that the batch was written with.
func (b Batch) BaseOffset() int64 { return int64(be.Uint64(b)) }

// LastOffset is the offset of the last record that the batch was written with.
func (b Batch) LastOffset() int64 { return b.BaseOffset() + int64(b.int32(lastDeltaAt)) }

// LeaderEpoch is the epoch of the leader that wrote the batch.
func (b Batch) LeaderEpoch() int32 { return b.int32(leaderEpochAt) }

// MaxTimestamp is the latest timestamp in the batch, in milliseconds.
func (b Batch) MaxTimestamp() int64 { return int64(be.Uint64(b[maxTimestampAt:])) }

// ProducerID is -1 unless the producer is idempotent.
func (b Batch) ProducerID() int64 { return int64(be.Uint64(b[producerIDAt:])) }

// ProducerEpoch is the epoch of the producer.
func (b Batch) ProducerEpoch() int16 { return int16(be.Uint16(b[producerEpochAt:])) }

// BaseSequence is the sequence of the first record, or -1.
func (b Batch) BaseSequence() int32 { return b.int32(baseSequenceAt) }

// IsTransactional reports whether the batch belongs to a transaction, or ends one.
func (b Batch) IsTransactional() bool { return b[attributesAt+1]&transactionalBit != 0 }

// IsControl reports whether the batch has control records, such as a transaction marker.
func (b Batch) IsControl() bool { return b[attributesAt+1]&controlBit != 0 }

// Count is the number of records. Compaction may leave none.
func (b Batch) Count() int { return int(b.int32(countAt)) }

func (b Batch) int32(at int) int32 { return int32(be.Uint32(b[at:])) }

// Record is one record, without its headers. Key and Value are nil if they are null.
type Record struct {
	Offset, Timestamp int64
	Key, Value        []byte
}

var errMalformed = errors.New("malformed bytes")

// Records decodes the batch's records. Keys and values may refer to the batch's memory.
func (b Batch) Records() ([]Record, error) {
	payload, err := decompress(b[attributesAt+1]&codecBits, b[headerSize:])
	if err != nil {
		return nil, fmt.Errorf("batch at offset %d: %w", b.BaseOffset(), err)
	}
	var all []Record
	for in := (reader{rest: payload}); len(in.rest) > 0; {
		body := reader{rest: in.take(int(in.varint()))}
		body.take(1) // attributes
		r := Record{Timestamp: int64(be.Uint64(b[baseTimestampAt:])) + body.varint()}
		r.Offset = b.BaseOffset() + body.varint()
		r.Key, r.Value = body.varintBytes(), body.varintBytes()
		if in.failed || body.failed {
			return nil, fmt.Errorf("batch at offset %d: %w", b.BaseOffset(), errMalformed)
		}
		if b[attributesAt+1]&logAppendTimeBit != 0 {
			r.Timestamp = b.MaxTimestamp()
		}
		all = append(all, r)
	}
	if len(all) != b.Count() {
		return nil, fmt.Errorf("batch at offset %d has %d records, but its header has the count %d",
			b.BaseOffset(), len(all), b.Count())
	}
	return all, nil
}

// Marker is the end of a transaction in one partition.
type Marker struct {
	Commit           bool
	CoordinatorEpoch int32
}

// Marker decodes the batch's transaction marker. It returns false if the batch has none.
func (b Batch) Marker() (Marker, bool) {
	if !b.IsControl() {
		return Marker{}, false
	}
	records, _ := b.Records() // none after an error
	if len(records) != 1 || len(records[0].Key) < 4 || len(records[0].Value) < 6 {
		return Marker{}, false
	}
	const abort, commit = 0, 1
	kind := be.Uint16(records[0].Key[2:])
	m := Marker{Commit: kind == commit, CoordinatorEpoch: int32(be.Uint32(records[0].Value[2:]))}
	return m, kind == abort || kind == commit
}
