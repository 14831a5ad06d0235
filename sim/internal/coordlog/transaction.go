package coordlog

import (
	"fmt"
	"slices"
)

// Transaction is a value of __transaction_state.
type Transaction struct {
	Producer, PreviousProducer, NextProducer int64 // -1: none
	Epoch                                    int16
	State                                    int8
	Partitions                               []string // sorted, as "orders-2"

	Timeout          int32 // ms
	Started, Updated int64 // ms
	version          int16
}

// ReadTransaction decodes a value of __transaction_state.
func ReadTransaction(value []byte) Transaction {
	c, t := &cursor{rest: value}, Transaction{PreviousProducer: -1, NextProducer: -1}
	flexible := c.int16() >= 1
	t.Producer, t.Epoch, t.Timeout, t.State = c.int64(), c.int16(), c.int32(), c.int8()
	array, text := c.fixedArray, c.fixedString
	if flexible {
		array, text = c.array, c.string
	}
	array(func() {
		topic := text()
		array(func() { t.Partitions = append(t.Partitions, fmt.Sprintf("%s-%d", topic, c.int32())) })
		if flexible {
			c.tags()
		}
	})
	slices.Sort(t.Partitions)
	t.Updated, t.Started = c.int64(), c.int64()
	if flexible {
		tags := c.tags()
		if f := tags[0]; f != nil {
			t.PreviousProducer = f.int64()
		}
		if f := tags[1]; f != nil {
			t.NextProducer = f.int64()
		}
		if f := tags[2]; f != nil {
			t.version = f.int16()
		}
	}
	return t
}

// String is the same for both versions of the value and for any order of the partitions.
func (t Transaction) String() string {
	return fmt.Sprintf("producer %d (previous %d, next %d), epoch %d, state %d, "+
		"partitions %v, timeout %d, started %d, updated %d, transaction.version %d",
		t.Producer, t.PreviousProducer, t.NextProducer, t.Epoch, t.State, t.Partitions,
		t.Timeout, t.Started, t.Updated, t.version)
}
