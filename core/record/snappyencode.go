package record

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// The encoder of snappy's block format. The library's encoder writes other bytes on amd64 than on
// other machines, so a simulation that used it would not replay everywhere.

const (
	snappyWindow    = 64 << 10 // copies stay within it, so their offsets fit two bytes
	snappyTableBits = 14
	snappyMaxCopy   = 64
)

// appendSnappy appends src as one snappy block.
func appendSnappy(dst, src []byte) []byte {
	dst = binary.AppendUvarint(slices.Grow(dst, len(src)/2+16), uint64(len(src)))
	for window := range slices.Chunk(src, snappyWindow) {
		dst = appendSnappyWindow(dst, window)
	}
	return dst
}

func appendSnappyWindow(dst, src []byte) []byte {
	var seen [1 << snappyTableBits]uint16 // by the hash of four bytes: their last position
	literal := 0                          // the first byte that is not encoded yet
	for at := 1; at+4 <= len(src); {
		word := binary.LittleEndian.Uint32(src[at:])
		slot := &seen[word*0x9e3779b1>>(32-snappyTableBits)]
		from := int(*slot)
		*slot = uint16(at)
		if binary.LittleEndian.Uint32(src[from:]) != word {
			at += 1 + (at-literal)>>5 // hurry through bytes that do not compress
			continue
		}
		n := commonLength(src[from:], src[at:])
		dst = appendSnappyCopy(appendSnappyLiteral(dst, src[literal:at]), at-from, n)
		at += n
		literal = at
	}
	return appendSnappyLiteral(dst, src[literal:])
}

// commonLength is the length of the common prefix of a and b. a is at least as long as b.
func commonLength(a, b []byte) (n int) {
	for ; n+8 <= len(b); n += 8 {
		if x := binary.LittleEndian.Uint64(a[n:]) ^ binary.LittleEndian.Uint64(b[n:]); x != 0 {
			return n + bits.TrailingZeros64(x)/8
		}
	}
	for n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

func appendSnappyLiteral(dst, literal []byte) []byte {
	switch n := len(literal) - 1; {
	case n < 0:
	case n < 60:
		dst = append(dst, byte(n<<2))
	default:
		dst = append(dst, 61<<2, byte(n), byte(n>>8))
	}
	return append(dst, literal...)
}

// appendSnappyCopy appends the elements that repeat length bytes from offset bytes back.
func appendSnappyCopy(dst []byte, offset, length int) []byte {
	if 4 <= length && length < 12 && offset < 1<<11 {
		return append(dst, byte(offset>>8<<5|(length-4)<<2|1), byte(offset))
	}
	for ; length > 0; length -= snappyMaxCopy {
		dst = append(dst, byte((min(length, snappyMaxCopy)-1)<<2|2), byte(offset), byte(offset>>8))
	}
	return dst
}
