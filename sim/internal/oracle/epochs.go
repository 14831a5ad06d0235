package oracle

import (
	"fmt"
	"sort"
	"strconv"
	"strings"
)

// Epoch says that the batches from Start on have a leader epoch.
type Epoch struct {
	Epoch int32
	Start int64
}

// Epochs are in ascending order.
type Epochs []Epoch

// At is the epoch of an offset, or -1.
func (all Epochs) At(offset int64) int32 {
	n := sort.Search(len(all), func(i int) bool { return all[i].Start > offset })
	if n == 0 {
		return -1
	}
	return all[n-1].Epoch
}

// ParseEpochCheckpoint decodes a leader-epoch-checkpoint file.
func ParseEpochCheckpoint(file []byte) (all Epochs, err error) {
	var numbers []int64
	for word := range strings.FieldsSeq(string(file)) {
		n, err := strconv.ParseInt(word, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("has %q in place of a number", word)
		}
		numbers = append(numbers, n)
	}
	for i := 2; i+1 < len(numbers); i += 2 { // after the version and the count
		all = append(all, Epoch{int32(numbers[i]), numbers[i+1]})
	}
	return all, nil
}

// CheckEpochCheckpoint verifies that a leader-epoch-checkpoint file assigns each batch from the log
// start offset on to the epoch in the batch's header. With mayLag it may lack the last epochs of
// the last segment, which recovery reads from the batches.
func CheckEpochCheckpoint(file []byte, segments []Segment, logStartOffset int64, mayLag bool) error {
	epochs, err := ParseEpochCheckpoint(file)
	if err != nil {
		return err
	}
	if mayLag {
		epochs = epochs.continuedBy(segments[len(segments)-1])
	}
	return epochs.Check(segments, logStartOffset)
}

// continuedBy appends the epochs that begin in a segment after the last entry.
func (all Epochs) continuedBy(s Segment) Epochs {
	for _, b := range Batches(s.Bytes) {
		if n := len(all); n == 0 || all[n-1].Epoch < b.LeaderEpoch() && all[n-1].Start < b.BaseOffset() {
			all = append(all, Epoch{Epoch: b.LeaderEpoch(), Start: b.BaseOffset()})
		}
	}
	return all
}

// Check verifies that each batch from an offset on has the epoch that the entries assign to it.
func (all Epochs) Check(segments []Segment, from int64) error {
	epoch := int32(-1)
	for _, s := range segments {
		for _, b := range Batches(s.Bytes) {
			for len(all) > 0 && all[0].Start <= b.BaseOffset() {
				epoch, all = all[0].Epoch, all[1:]
			}
			if b.BaseOffset() >= from && epoch != b.LeaderEpoch() {
				return fmt.Errorf("has epoch %d for offset %d, but the batch there has epoch %d",
					epoch, b.BaseOffset(), b.LeaderEpoch())
			}
		}
	}
	return nil
}

// CheckpointedOffset returns a partition's entry in a checkpoint file of a log directory, or 0.
func CheckpointedOffset(file []byte, topic string, partition int32) int64 {
	prefix := topic + " " + strconv.Itoa(int(partition)) + " "
	for line := range strings.Lines(string(file)) {
		if digits, isOwn := strings.CutPrefix(line, prefix); isOwn {
			offset, _ := strconv.ParseInt(strings.TrimSpace(digits), 10, 64) // 0 if it is torn
			return offset
		}
	}
	return 0
}
