package oracle

import (
	"fmt"
	"strconv"
	"strings"
)

// CheckEpochCheckpoint verifies that a leader-epoch-checkpoint file assigns each batch from the log
// start offset on to the epoch in the batch's header.
func CheckEpochCheckpoint(file []byte, segments []Segment, logStartOffset int64) error {
	var numbers []int64
	for word := range strings.FieldsSeq(string(file)) {
		n, err := strconv.ParseInt(word, 10, 64)
		if err != nil {
			return fmt.Errorf("has %q in place of a number", word)
		}
		numbers = append(numbers, n)
	}
	entries := numbers[min(2, len(numbers)):] // after version and count: epoch, start offset, …
	epoch := int64(-1)
	for _, s := range segments {
		for _, b := range Batches(s.Bytes) {
			for len(entries) >= 2 && entries[1] <= b.BaseOffset() {
				epoch, entries = entries[0], entries[2:]
			}
			if b.BaseOffset() >= logStartOffset && epoch != int64(b.LeaderEpoch()) {
				return fmt.Errorf("has epoch %d for offset %d, but the batch there has epoch %d",
					epoch, b.BaseOffset(), b.LeaderEpoch())
			}
		}
	}
	return nil
}
