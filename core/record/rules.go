package record

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
)

// ProduceFacts is what ValidateProduce finds out about the records of a batch on its way.
type ProduceFacts struct {
	Earliest, Latest int64 // timestamps, in ms. A record without one is -1, and never the earliest
	Keyless          bool  // a record has no key
	// SaysLogAppendTime: the producer has claimed to be a leader. A topic of LogAppendTime refuses that, as Kafka does; any other lets it pass.
	SaysLogAppendTime bool
	IsCompressed      bool
	Largest           int32 // size of the largest record, decompressed
	Misnumbered       bool  // the offset deltas are not 0, 1, 2 and so on; Apply corrects them
}

// ProduceRules is what a topic asks of the batches that producers send to it. The zero value asks nothing.
type ProduceRules struct {
	Compacted     bool  // records must have keys
	LogAppendTime bool  // message.timestamp.type: records get the time of their append
	TimeLimits    bool  // the next two hold; not with LogAppendTime
	BeforeMaxMs   int64 // message.timestamp.before.max.ms
	AfterMaxMs    int64 // message.timestamp.after.max.ms
	Recompress    bool  // compression.type is not producer: to Codec at Level
	Codec         Codec
	Level         int
	MaxBatch      int   // max.message.bytes, of what is compressed anew; 0 is no limit
	MaxRecord     int32 // max.decompressed.message.bytes, of compressed batches; 0 is no limit
}

// RecordError says what is wrong with a record of a batch, by its place.
type RecordError struct {
	Index   int32
	Message string
}

// Demands reports whether Apply has anything to do, or to say. It costs nothing.
func (r *ProduceRules) Demands(b Batch, f ProduceFacts, nowMs int64) bool {
	if b.IsControl() { // the rules are for what clients write; a marker gets its time like all else
		return r.LogAppendTime
	}
	return r.LogAppendTime || r.Recompress && b.Codec() != r.Codec || r.Compacted && f.Keyless || r.isTooLarge(f) ||
		f.Misnumbered || r.outOfRange(min(f.Earliest, f.Latest), nowMs) || r.outOfRange(f.Latest, nowMs)
}

// isTooLarge reports whether a record is larger than the topic takes. Of batches that are not compressed their own size tells.
func (r *ProduceRules) isTooLarge(f ProduceFacts) bool {
	return f.IsCompressed && r.MaxRecord > 0 && f.Largest > r.MaxRecord
}

// MaxRebuilt bounds the size of the new batch that Apply returns; 0 if it makes none.
func (r *ProduceRules) MaxRebuilt(b Batch, f ProduceFacts) int64 {
	if b.IsControl() || !f.Misnumbered && (!r.Recompress || b.Codec() == r.Codec) {
		return 0
	}
	const growth = 2 * binary.MaxVarintLen32 // of a record: its size, and a new offset delta
	size := HeaderSize + int64(b.Count())*(int64(f.Largest)+growth)
	if r.MaxBatch > 0 {
		size = min(size, int64(r.MaxBatch))
	}
	return size
}

// outOfRange is as Kafka's, whose differences do not overflow either for what a clock says.
func (r *ProduceRules) outOfRange(timestamp, nowMs int64) bool {
	if r.LogAppendTime || timestamp == -1 || !r.TimeLimits {
		return false
	}
	return nowMs-timestamp > r.BeforeMaxMs || timestamp-nowMs > r.AfterMaxMs
}

// Apply makes the batch what the topic wants, in place or, if it is compressed anew, in memory of its own. It walks the records: call it off the
// loop. INVALID_TIMESTAMP and INVALID_RECORD come with the records that are to blame.
func (r *ProduceRules) Apply(b Batch, f ProduceFacts, nowMs int64, partition string) (Batch, []RecordError, error) {
	if b.IsControl() {
		b.SetLogAppendTime(nowMs)
		return b, nil, nil
	}
	if r.isTooLarge(f) {
		return nil, nil, fmt.Errorf("A record of %d bytes exceeds the topic's max.decompressed.message.bytes, %d%w", f.Largest, r.MaxRecord, silent{kerr.InvalidRecord})
	}
	u := unpacker{who: worker}
	if wrong, err := r.judge(b, &u, f, nowMs, partition); err != nil {
		return nil, wrong, err
	}
	if f.Misnumbered {
		if b = r.renumber(b, u.need); b == nil {
			return nil, nil, kerr.MessageTooLarge
		}
	}
	if r.Recompress && b.Codec() != r.Codec {
		if b = r.recompress(b, u.need); b == nil {
			return nil, nil, kerr.MessageTooLarge
		}
	}
	if r.LogAppendTime {
		b.SetLogAppendTime(nowMs)
	}
	return b, nil, nil
}

// A response lists minListed rejected records, and one more for each listedSize bytes of the batch.
const minListed, listedSize = 8, 128

// judge lists the records that the topic does not take: Kafka's LogValidator, with its words. A few
// bytes can hold millions of them, so the list is not much larger than the batch.
func (r *ProduceRules) judge(b Batch, u *unpacker, f ProduceFacts, nowMs int64,
	partition string) (wrong []RecordError, err error) {
	timestamps, index, total := false, int32(-1), 0
	isListed := func() bool { total++; return total <= minListed+len(b)/listedSize }
	b.openRecords(u)
	defer u.close()
	err = b.walk(u, func(h head) error {
		index++
		timestamp := b.BaseTimestamp() + h.timestampDelta
		switch {
		case r.Compacted && u.fieldSize() < 0:
			if isListed() {
				wrong = append(wrong, RecordError{index,
					"Compacted topic cannot accept message without key in topic partition " +
						partition})
			}
		case r.LogAppendTime && f.SaysLogAppendTime:
			if timestamps = true; isListed() {
				wrong = append(wrong, RecordError{index, "Invalid timestamp type in message. " +
					"Producer should not set timestamp type to LogAppendTime."})
			}
		case r.outOfRange(timestamp, nowMs):
			if timestamps = true; isListed() {
				wrong = append(wrong, RecordError{index, fmt.Sprintf("Timestamp %d of message "+
					"with offset %d is out of range. The timestamp should be within [%d, %d]",
					timestamp, b.BaseOffset()+int64(h.offsetDelta),
					nowMs-r.BeforeMaxMs, nowMs+r.AfterMaxMs)})
			}
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, kerr.InvalidRecord // the batch has not passed ValidateProduce
	case total == 0:
		return nil, nil
	case timestamps:
		return wrong, fmt.Errorf("One or more records have been rejected due to invalid timestamp%w", silent{kerr.InvalidTimestamp})
	}
	return wrong, fmt.Errorf("One or more records have been rejected due to %d record errors in total, and only showing the first three errors at most: %s%w",
		total, shown(wrong), silent{kerr.InvalidRecord})
}

// silent is an error that is there to be found by its type, and says nothing.
type silent struct{ error }

func (silent) Error() string   { return "" }
func (s silent) Unwrap() error { return s.error }

// shown is the first three of a list as Java prints it.
func shown(wrong []RecordError) string {
	text := "["
	for i, w := range wrong[:min(len(wrong), 3)] {
		if i > 0 {
			text += ", "
		}
		text += fmt.Sprintf("RecordError(batchIndex=%d, message='%s')", w.Index, w.Message)
	}
	return text + "]"
}

// recompress builds the batch anew with the topic's codec. Its records, offsets and producer are the same. nil says that it is
// too large.
func (r *ProduceRules) recompress(b Batch, n need) Batch {
	header, to := append(make([]byte, 0, len(b)), b[:HeaderSize]...), encoderOf(r.Codec, r.Level)
	packed, err := b.repack(header, n, to, r.MaxBatch, func(u *unpacker, p *packer) (err error) {
		for err == nil && u.fill() {
			err = p.copyBytes(u, len(u.piece))
		}
		return cmp.Or(err, u.err)
	})
	if err != nil {
		return nil
	}
	out := fitted(packed)
	out.seal(b.Attributes()&^attrCodec|int16(r.Codec), b.BaseTimestamp(), b.MaxTimestamp(), b.Count())
	return out
}
