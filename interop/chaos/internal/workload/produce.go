package workload

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// produce writes without transactions, and retries each record until it is acknowledged.
func (c *client) produce() error {
	cl, err := kgo.NewClient(c.options(kgo.StopProducerOnDataLossDetected())...)
	if err != nil {
		return err
	}
	defer cl.Close()
	for c.pace() && !c.draining.Load() {
		for _, r := range c.records(8, history.Plain, history.Compacted, history.Tiered) {
			c.send(cl, r, "", func(err error) {
				if err != nil {
					c.report(history.Fatal, err)
				} else {
					c.succeed(c.name)
				}
			})
		}
	}
	return cl.Flush(c.ctx)
}

// records returns count random records for each topic. One in ten is a tombstone. A key is in use
// for only a few seconds, so that no later write hides the loss of its last value.
func (c *client) records(count int, topics ...string) []*kgo.Record {
	var records []*kgo.Record
	for i := range count * len(topics) {
		key := int32(time.Since(c.started).Seconds()) + c.random.Int32N(9)
		r := &kgo.Record{
			Topic: topics[i%len(topics)], Partition: key % Partitions, Key: fmt.Append(nil, key),
		}
		for range c.random.IntN(10) {
			r.Value = fmt.Appendf(r.Value, "%040d", c.random.Uint64())
		}
		records = append(records, r)
	}
	return records
}

// send gives a record its ID, and produces it.
func (c *client) send(cl *kgo.Client, r *kgo.Record, txn string, done func(error)) {
	r.Timestamp = time.Now()
	r.Headers = []kgo.RecordHeader{{Key: "id", Value: fmt.Append(nil, "record-", c.serial.Add(1))}}
	e := c.event(history.Send, r)
	e.Key, e.Txn = string(r.Key), txn
	c.history.Add(e)
	cl.Produce(c.ctx, r, func(r *kgo.Record, err error) {
		if err == nil {
			c.history.Add(c.event(history.Ack, r))
		}
		done(err)
	})
}
