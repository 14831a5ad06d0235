package oracle

import "encoding/binary"

// reader decodes Kafka's primitive types. After the first read beyond the end, failed is set and
// each read returns a zero value.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) take(n int) []byte {
	if n < 0 || n > len(r.rest) {
		r.rest, r.failed = nil, true
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

// int reads a signed big-endian integer of size bytes.
func (r *reader) int(size int) (v int64) {
	for _, b := range r.take(size) {
		v = v<<8 | int64(b)
	}
	unused := 64 - 8*size
	return v << unused >> unused
}

func (r *reader) uvarint() uint64 {
	v, n := binary.Uvarint(r.rest)
	if n <= 0 {
		r.take(-1)
		return 0
	}
	r.take(n)
	return v
}

func (r *reader) varint() int64 {
	zigzag := r.uvarint()
	return int64(zigzag>>1) ^ -int64(zigzag&1)
}

// varintBytes reads the key or the value of a record.
func (r *reader) varintBytes() []byte {
	if n := r.varint(); n != -1 {
		return r.take(int(n))
	}
	return nil
}
