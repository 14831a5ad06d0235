package record

import "io"

// Reader reads the records of a batch of version 2 field by field, and holds none. It is for
// tools, so SetMemory does not limit its window. After an error it yields only zeros.
type Reader struct {
	u    unpacker
	left int32 // records
	head head
}

// NewReader begins before the first record. The caller must call Close.
func NewReader(b Batch) *Reader {
	r := &Reader{u: unpacker{who: trusted}, left: b.Count()}
	r.u.open(b.Codec(), b.Payload())
	return r
}

// Next goes to the next record, of which it returns only the deltas. Its fields follow: the key,
// the value, and after Headers a key and a value for each header.
func (r *Reader) Next() (deltas Record, ok bool) {
	if r.u.endRecord(r.head); r.left <= 0 {
		r.u.checkEnd()
		return Record{}, false
	}
	r.left--
	r.head = r.u.recordHead()
	return r.head.record(), r.u.err == nil
}

// CopyField writes the next field to w, and returns its size; -1 for null. It ignores w's errors.
func (r *Reader) CopyField(w io.Writer) (size int) {
	size = r.u.fieldSize()
	r.u.feed(size, func(p []byte) bool { w.Write(p); return true })
	return size
}

// IsNull reports whether the next field is null.
func (r *Reader) IsNull() bool {
	const null = 1 // -1 as a varint
	return !r.u.fill() || r.u.piece[0] == null
}

// Headers returns the number of headers. It follows the value.
func (r *Reader) Headers() int { return min(int(r.u.varint()), r.u.left(r.head)) }

// Close returns the first error.
func (r *Reader) Close() error {
	r.u.close()
	return r.u.err
}
