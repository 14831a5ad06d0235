package safetext

import (
	"crypto/sha256"
	"fmt"
	"strconv"
)

// The most characters that a log line shows of a name, and of a principal.
const (
	LongestName      = 249 // of a topic
	LongestPrincipal = 1024
)

// Quote returns s as a Go string literal. It cuts s after most characters, and then appends the
// size and a digest of the whole, so that two texts never look alike:
//
//	"abc"...[300 bytes, sha256 9835fa6bf4e20a9b9ea812506302e989]
func Quote(s string, most int) string {
	for at := range s {
		if most--; most < 0 {
			sum := sha256.Sum256([]byte(s))
			return fmt.Sprintf("%q...[%d bytes, sha256 %x]", s[:at], len(s), sum[:16])
		}
	}
	return strconv.Quote(s)
}
