package record

import "slices"

// renumber builds the batch again with consecutive offset deltas, in the codec that the topic
// stores. A producer that leaves all deltas at 0 works with Kafka, which does not check them in an
// uncompressed batch. nil means that the result is too large.
func (r *ProduceRules) renumber(b Batch, n need) Batch {
	to := encoderOf(b.Codec(), DefaultLevel)
	if r.Recompress {
		to = encoderOf(r.Codec, r.Level)
	}
	header, delta := append(make([]byte, 0, len(b)), b[:HeaderSize]...), int32(0)
	packed, err := b.repack(header, n, to, r.MaxBatch, func(u *unpacker, p *packer) error {
		return b.walk(u, func(h head) error {
			h.offsetDelta = delta
			delta++
			return p.copyRecord(b, u, h)
		})
	})
	if err != nil {
		return nil
	}
	out := fitted(packed)
	attributes := b.Attributes()&^attrCodec | int16(to.codec)
	out.seal(attributes, b.BaseTimestamp(), b.MaxTimestamp(), b.Count())
	return out
}

// fitted is a batch without much spare capacity, which a log's cache would hold but not count.
func fitted(b []byte) Batch {
	if cap(b) > len(b)+len(b)/2 {
		return slices.Clone(b)
	}
	return b
}
