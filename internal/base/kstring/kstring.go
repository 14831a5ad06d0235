// Package kstring handles strings that may exceed the 32,767 bytes of Kafka's protocol.
//
// A string of a request is within that limit, but the broker may build a longer string from it.
// For such a string franz-go's kbin appends nothing, and its kmsg encodes the whole message as nil.
package kstring

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/lockstep/lockstep/internal/base/invariant"
)

// Append appends a string with a length of 16 bits. The string must be within the limit.
func Append(dst []byte, s string) []byte {
	invariant.Check(len(s) <= math.MaxInt16, "a string is too long for a length of 16 bits")
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(s))), s...)
}

// AppendCompact appends a string of any length. Stored records may exceed the limit.
func AppendCompact(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))+1), s...)
}

// AppendCompactNullable is AppendCompact for a string that may be null.
func AppendCompactNullable(dst []byte, s *string) []byte {
	if s == nil {
		return append(dst, 0)
	}
	return AppendCompact(dst, *s)
}

// Message cuts the end off an error message that is beyond the limit.
func Message(text string) string {
	if len(text) <= math.MaxInt16 {
		return text
	}
	const mark = "..."
	return strings.ToValidUTF8(text[:math.MaxInt16-len(mark)], "") + mark
}
