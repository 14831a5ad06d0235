package dlq

import (
	"errors"
	"strconv"

	"github.com/lockstep/lockstep/core/record"
)

// The headers of a dead letter, and why it is one.
const (
	headerTopic      = "__dlq.errors.topic"
	headerPartition  = "__dlq.errors.partition"
	headerOffset     = "__dlq.errors.offset"
	headerGroup      = "__dlq.errors.group"
	headerDeliveries = "__dlq.errors.delivery.count"
	headerMessage    = "__dlq.errors.message"

	rejected  = "Offset rejected by client."
	exhausted = "Offset delivery count exceeded the threshold."
)

// composer makes one batch. It only computes, so that it can run off the loop.
type composer struct {
	maxBytes int // of the dead-letter topic's batches
	now      int64
	options  record.BatchOptions

	builder *record.Builder
	headers [6]record.RecordHeader
	number  [20]byte // memory for the offset's header
	scratch record.Scratch
}

// errFull ends a batch.
var errFull = errors.New("dlq: the batch is full")

// compose makes a batch of as many records as fit in. reached has the first offset of each part that is
// not in it. The batch is nil if the log has no record at any of the offsets.
func (c *composer) compose(parts []part) (b record.Batch, reached []int64) {
	c.builder = record.NewBuilder(nil, c.options)
	reached = make([]int64, len(parts))
	isFull := false
	for i := range parts {
		if reached[i] = parts[i].from; !isFull {
			reached[i], isFull = c.add(&parts[i])
		}
	}
	if c.builder.Count() == 0 {
		return nil, reached
	}
	return c.builder.Build(), reached
}

// add adds the records of a part, and returns the first offset that did not fit.
func (c *composer) add(p *part) (next int64, isFull bool) {
	x := p.letter
	c.address(x)
	for next = p.from; next < min(p.readFrom, x.Last+1); next++ {
		if !c.append(next, nil, nil) {
			return next, true
		}
	}
	for log := p.log; len(log) > 0; {
		b, rest, err := record.Parse(log)
		if err != nil {
			break // the log has checked it, so this is the rest of a batch that was not read whole
		}
		if log = rest; b.IsControl() {
			continue
		}
		err = b.Skim(&c.scratch, c.maxBytes, func(r record.Record) error {
			offset := b.BaseOffset() + int64(r.OffsetDelta)
			if offset < next || offset > x.Last {
				return nil
			}
			if !p.copies {
				r.Key, r.Value = nil, nil
			}
			if next = offset; !c.append(offset, r.Key, r.Value) {
				return errFull
			}
			next++
			return nil
		})
		if err == errFull {
			return next, true
		}
		for ; err != nil && next <= min(b.LastOffset(), x.Last); next++ { // it cannot be decompressed
			if !c.append(next, nil, nil) {
				return next, true
			}
		}
	}
	return max(next, min(p.readTo, x.Last+1)), false
}

// address sets the headers that all records of a letter have.
func (c *composer) address(x *pending) {
	message := exhausted
	if x.Rejected {
		message = rejected
	}
	for i, h := range [...][2]string{
		{headerTopic, x.Source.Topic},
		{headerPartition, strconv.Itoa(int(x.Source.Index))},
		{headerOffset, ""},
		{headerGroup, x.Group},
		{headerDeliveries, strconv.Itoa(int(x.Deliveries))},
		{headerMessage, message},
	} {
		c.headers[i] = record.RecordHeader{Key: []byte(h[0]), Value: []byte(h[1])}
	}
}

// maxOverhead is more than the lengths and numbers of a record take, headers included.
const maxOverhead = 100

// append adds a dead letter, unless the batch is full. One that is too large by itself loses its key and
// value.
func (c *composer) append(offset int64, key, value []byte) bool {
	c.headers[2].Value = strconv.AppendInt(c.number[:0], offset, 10)
	size := c.builder.Size() + maxOverhead
	for i := range c.headers {
		size += len(c.headers[i].Key) + len(c.headers[i].Value)
	}
	switch whole := size + len(key) + len(value); {
	case c.builder.Count() > 0 && whole > min(c.maxBytes, gatheredBytes):
		return false
	case whole > c.maxBytes:
		key, value = nil, nil
	}
	c.builder.Append(c.now, key, value, c.headers[:]...)
	return true
}
