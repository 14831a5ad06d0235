package coordlog

import (
	"fmt"
	"slices"
)

// transactionText decodes a value of __transaction_state into a text that is the same for both
// versions of the value and for any order of the partitions.
func transactionText(value []byte) []byte {
	c := &cursor{rest: value}
	flexible := c.int16() >= 1
	producer, epoch, timeout, state := c.int64(), c.int16(), c.int32(), c.int8()
	array, text := c.fixedArray, c.fixedString
	if flexible {
		array, text = c.array, c.string
	}
	var partitions []string
	array(func() {
		topic := text()
		array(func() { partitions = append(partitions, fmt.Sprintf("%s-%d", topic, c.int32())) })
		if flexible {
			c.tags()
		}
	})
	slices.Sort(partitions)
	updated, started := c.int64(), c.int64()
	previous, next, version := int64(-1), int64(-1), int16(0)
	if flexible {
		tags := c.tags()
		if f := tags[0]; f != nil {
			previous = f.int64()
		}
		if f := tags[1]; f != nil {
			next = f.int64()
		}
		if f := tags[2]; f != nil {
			version = f.int16()
		}
	}
	return fmt.Appendf(nil, "producer %d (previous %d, next %d), epoch %d, state %d, "+
		"partitions %v, timeout %d, started %d, updated %d, transaction.version %d",
		producer, previous, next, epoch, state, partitions, timeout, started, updated, version)
}
