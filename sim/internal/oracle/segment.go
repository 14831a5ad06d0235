package oracle

import (
	"fmt"
	"hash/crc32"
)

// Segment is the bytes of one .log file.
type Segment struct {
	BaseOffset int64
	Bytes      []byte
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// IsCorrupt reports whether the segment has bytes that are not a batch with a valid checksum.
func (s Segment) IsCorrupt() bool {
	const crcAt = 17
	valid := 0
	for _, b := range Batches(s.Bytes) {
		if be.Uint32(b[crcAt:]) == crc32.Checksum(b[attributesAt:], castagnoli) {
			valid += len(b)
		}
	}
	return valid < len(s.Bytes)
}

// CheckOffsetIndex verifies that each entry of an .index file has the position and the last offset
// of a batch, in the order of the batches. The format does not fix which batches get an entry.
func (s Segment) CheckOffsetIndex(index []byte) error {
	const entrySize = 8
	for position, b := range Batches(s.Bytes) {
		if len(index) < entrySize {
			break
		}
		offset := s.BaseOffset + int64(be.Uint32(index))
		if int(be.Uint32(index[4:])) == position && offset == b.LastOffset() {
			index = index[entrySize:]
		}
	}
	if len(index) == 0 {
		return nil
	}
	in := reader{rest: index}
	return fmt.Errorf("has an entry for offset %d at position %d, where the segment has no "+
		"such batch", s.BaseOffset+in.int(4), in.int(4))
}

// MaxTimestamp is the latest timestamp in the segment, or -1.
func (s Segment) MaxTimestamp() int64 {
	latest := int64(-1)
	for _, b := range Batches(s.Bytes) {
		latest = max(latest, b.MaxTimestamp())
	}
	return latest
}

// CheckTimeIndex verifies that each entry of a .timeindex file has the timestamp and the last
// offset of a batch that is later than all batches before it. The index of an inactive segment must
// end with the segment's latest timestamp, because retention and lookups take it from there.
func (s Segment) CheckTimeIndex(index []byte, isActive bool) error {
	const entrySize = 12
	latest, indexed := int64(-1), int64(-1)
	for _, b := range Batches(s.Bytes) {
		if b.MaxTimestamp() <= latest {
			continue
		}
		latest = b.MaxTimestamp()
		if len(index) >= entrySize && int64(be.Uint64(index)) == latest &&
			s.BaseOffset+int64(be.Uint32(index[8:])) == b.LastOffset() {
			index, indexed = index[entrySize:], latest
		}
	}
	if len(index) > 0 {
		in := reader{rest: index}
		return fmt.Errorf("has an entry for timestamp %d at offset %d, where the segment does "+
			"not first reach that timestamp", in.int(8), s.BaseOffset+in.int(4))
	}
	if !isActive && indexed != latest {
		return fmt.Errorf("ends with timestamp %d, but the segment's latest is %d", indexed, latest)
	}
	return nil
}
