package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const tieredRecordSize = 8 << 10

// tieredRecords writes the same number of records to each partition. A record's key and value
// follow from its partition and offset, so a consumer can verify it.
type tieredRecords struct {
	t        *testing.T
	seeds    []string
	producer *kgo.Client
	sent     int64      // to each partition
	failure  chan error // the first
}

func newTieredRecords(t *testing.T, seeds []string) *tieredRecords {
	producer := newClient(t, seeds, kgo.DefaultProduceTopic(topic),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.StopProducerOnDataLossDetected(),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(100_000))
	return &tieredRecords{t: t, seeds: seeds, producer: producer, failure: make(chan error, 1)}
}

func tieredRecord(partition int32, offset int64) *kgo.Record {
	r := &kgo.Record{Partition: partition, Value: make([]byte, tieredRecordSize)}
	r.Key = fmt.Appendf(nil, "%d@%d", partition, offset)
	var seed [32]byte
	copy(seed[:], r.Key)
	_, _ = rand.NewChaCha8(seed).Read(r.Value)
	return r
}

// send starts to produce that many MiB to each partition.
func (w *tieredRecords) send(mib int) {
	for range mib << 20 / tieredRecordSize {
		for partition := range int32(tieredPartitions) {
			w.producer.Produce(context.Background(), tieredRecord(partition, w.sent), w.onAck)
		}
		w.sent++
	}
}

func (w *tieredRecords) onAck(_ *kgo.Record, err error) {
	if err != nil {
		select {
		case w.failure <- err:
		default:
		}
	}
}

func (w *tieredRecords) flush() {
	w.t.Helper()
	mustSucceed(w.t, w.producer.Flush(deadline(w.t)))
	select {
	case err := <-w.failure:
		w.t.Fatalf("a record was not acknowledged: %v", err)
	default:
	}
}

func (w *tieredRecords) produce(mib int) {
	w.t.Helper()
	w.send(mib)
	w.flush()
}

// tieredConsumer fails the test at a gap, a duplicate, a wrong record or a fetch error that the
// client does not retry, such as a wrong CRC or OFFSET_OUT_OF_RANGE.
type tieredConsumer struct {
	*tieredRecords
	client *kgo.Client
	next   []int64 // by partition
}

func (w *tieredRecords) readFromStart() *tieredConsumer { return w.readFrom(0) }

func (w *tieredRecords) readFrom(offset int64) *tieredConsumer {
	offsets := map[int32]kgo.Offset{}
	for partition := range int32(tieredPartitions) {
		offsets[partition] = kgo.NewOffset().At(offset)
	}
	client := newClient(w.t, w.seeds, kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: offsets}),
		kgo.FetchMaxWait(200*time.Millisecond))
	return &tieredConsumer{w, client, slices.Repeat([]int64{offset}, tieredPartitions)}
}

// poll verifies the records that arrive within wait.
func (c *tieredConsumer) poll(wait time.Duration) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), max(wait, time.Millisecond))
	defer cancel()
	fetches := c.client.PollFetches(ctx)
	for _, e := range fetches.Errors() {
		if !errors.Is(e.Err, context.DeadlineExceeded) {
			c.t.Fatalf("fetch of partition %d at %v: %v", e.Partition, c.next, e.Err)
		}
	}
	for r := range fetches.RecordsAll() {
		next := c.next[r.Partition]
		want := tieredRecord(r.Partition, next)
		if r.Offset != next || !bytes.Equal(r.Key, want.Key) || !bytes.Equal(r.Value, want.Value) {
			c.t.Fatalf("record %q at offset %d differs from record %q", r.Key, r.Offset, want.Key)
		}
		c.next[r.Partition]++
	}
}

// drain reads all records that were sent.
func (c *tieredConsumer) drain() {
	c.t.Helper()
	for slices.Min(c.next) < c.sent {
		from := slices.Min(c.next)
		eventually(c.t, fmt.Sprintf("a consumer reads from %v to %d", c.next, c.sent), func() bool {
			c.poll(time.Second)
			return slices.Min(c.next) > from
		})
	}
}

func (c *tieredConsumer) readToEnd() {
	c.t.Helper()
	c.drain()
	c.client.Close()
}
