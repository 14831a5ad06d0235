package remotelog

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

// Tags of a segment's custom metadata. Aiven's plugin encodes it as a section of tagged fields and
// skips the tags that it does not know.
const (
	objectPrefixTag = 1      // Aiven's OBJECT_PREFIX
	objectKeyTag    = 2      // Aiven's OBJECT_KEY
	checksumsTag    = 0x4c53 // Lockstep's: a big-endian CRC-32C of each index, in the order of files
)

const indexCount = 5

// indexFile is one field of Indexes.
type indexFile struct {
	name    string
	content *[]byte
}

// files returns the indexes in the order of the checksums and of Aiven's .indexes object. The
// transaction index, which is optional, comes last.
func (x *Indexes) files() [indexCount]indexFile {
	return [...]indexFile{
		{"offset index", &x.Offsets},
		{"time index", &x.Times},
		{"producer snapshot", &x.Producers},
		{"leader epoch checkpoint", &x.Epochs},
		{"transaction index", &x.Transactions},
	}
}

// Checksums returns the custom metadata of a segment that has these indexes.
func Checksums(x *Indexes) []byte {
	sums := make([]byte, 0, indexCount*crc32.Size)
	for _, f := range x.files() {
		sums = binary.BigEndian.AppendUint32(sums, checksum(*f.content))
	}
	return appendOneTag(nil, checksumsTag, sums)
}

// CheckIndexes compares indexes with the checksums in a segment's custom metadata. A segment that
// Apache Kafka has copied has none, and passes.
func CheckIndexes(s *Segment, x *Indexes) error {
	sums := customField(s.Custom, checksumsTag)
	if len(sums) < indexCount*crc32.Size {
		return nil
	}
	for i, f := range x.files() {
		got, want := checksum(*f.content), binary.BigEndian.Uint32(sums[i*crc32.Size:])
		if got != want {
			return fmt.Errorf("%w: the %s of %s has CRC %08x, the metadata has %08x",
				ErrCorrupt, f.name, FormatID(s.ID), got, want)
		}
	}
	if s.NoTxnIndex != (len(x.Transactions) == 0) {
		return fmt.Errorf("%w: the transaction index of %s has %d bytes, but TxnIndexEmpty is %t",
			ErrCorrupt, FormatID(s.ID), len(x.Transactions), s.NoTxnIndex)
	}
	return nil
}

func checksum(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

// customField returns nil if custom lacks the tag, or has the encoding of another plugin.
func customField(custom []byte, tag uint32) (field []byte) {
	in := newReader(custom)
	in.tags(func(t uint32, value []byte) {
		if t == tag {
			field = value
		}
	})
	if !in.finished() {
		return nil
	}
	return field
}

// customString returns a field that is a compact string.
func customString(custom []byte, tag uint32) (value string, ok bool) {
	in := newReader(customField(custom, tag))
	b := in.compactBytes()
	return string(b), b != nil && in.finished()
}
