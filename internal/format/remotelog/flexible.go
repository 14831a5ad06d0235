package remotelog

import "github.com/twmb/franz-go/pkg/kbin"

// noTags ends a struct of a flexible version (KIP-482) that has no tagged field.
const noTags = 0

// appendOneTag appends a section of tagged fields that has one field.
func appendOneTag(b []byte, tag uint32, value []byte) []byte {
	b = kbin.AppendUvarint(append(b, 1), tag)
	return append(kbin.AppendUvarint(b, uint32(len(value))), value...)
}

// reader reads the flexible encoding from untrusted bytes. After an error it returns zeros.
type reader struct{ kbin.Reader }

func newReader(b []byte) *reader { return &reader{kbin.Reader{Src: b}} }

// require makes the reader fail unless ok is true.
func (in *reader) require(ok bool) {
	if !ok {
		in.Span(len(in.Src) + 1)
	}
}

// finished reports whether the reader has read all bytes without an error.
func (in *reader) finished() bool { return in.Ok() && len(in.Src) == 0 }

// count returns n if the remaining bytes can hold n elements of this size, and fails otherwise.
func (in *reader) count(n uint32, size int) int {
	in.require(uint64(n) <= uint64(len(in.Src)/size))
	if !in.Ok() {
		return 0
	}
	return int(n)
}

func (in *reader) uuid() (id [16]byte) {
	copy(id[:], in.Span(len(id)))
	return id
}

// compactBytes returns nil for null. The result refers to the input.
func (in *reader) compactBytes() []byte {
	n := in.Uvarint()
	if n == 0 {
		return nil
	}
	return in.Span(in.count(n-1, 1))
}

func (in *reader) compactString() string { return string(in.compactBytes()) }

// tags reads a section of tagged fields and passes each to visit, which may be nil.
func (in *reader) tags(visit func(tag uint32, value []byte)) {
	for range in.count(in.Uvarint(), 2) {
		tag := in.Uvarint()
		value := in.Span(in.count(in.Uvarint(), 1))
		if !in.Ok() {
			return
		}
		if visit != nil {
			visit(tag, value)
		}
	}
}
