package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// copies counts the committed records "0", "1", … that a job has copied to a topic, in any order.
type copies struct {
	client *kgo.Client
	topic  string
	times  map[int]int     // by the record's number
	first  int             // Invariant: all numbers below it were read
	next   map[int32]int64 // offset, by partition
}

func (e *env) readCopies(topic string) (*copies, error) {
	client, err := e.franz(kgo.ConsumeTopics(topic), kgo.KeepControlRecords(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	return &copies{client: client, topic: topic, times: map[int]int{}, next: map[int32]int64{}}, err
}

// awaitFirst returns when each of the first n records was read.
func (c *copies) awaitFirst(ctx context.Context, n int) error {
	for c.first < n {
		if err := c.poll(ctx); err != nil {
			return fmt.Errorf("record %d of %d is missing: %w", c.first, n, err)
		}
	}
	return nil
}

func (c *copies) poll(ctx context.Context) error {
	for _, r := range c.client.PollFetches(ctx).Records() {
		if err := c.add(r); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func (c *copies) add(r *kgo.Record) error {
	c.next[r.Partition] = r.Offset + 1
	if r.Attrs.IsControl() {
		return nil
	}
	number, err := strconv.Atoi(string(r.Value))
	if err != nil {
		return fmt.Errorf("partition %d offset %d: %w", r.Partition, r.Offset, err)
	}
	c.times[number]++
	for c.times[c.first] > 0 {
		c.first++
	}
	return nil
}

// verify waits for all records that were sent, reads on to the last stable offsets, and judges.
func (c *copies) verify(ctx context.Context, sent int, exactlyOnce bool) error {
	if err := c.awaitFirst(ctx, sent); err != nil {
		return err
	}
	ends, err := kadm.NewClient(c.client).ListCommittedOffsets(ctx, c.topic)
	if err == nil {
		err = ends.Error()
	}
	for partition, end := range ends[c.topic] {
		for err == nil && c.next[partition] < end.Offset {
			err = c.poll(ctx)
		}
	}
	if err != nil {
		return fmt.Errorf("reading to the last stable offsets: %w", err)
	}
	return c.judge(sent, exactlyOnce)
}

func (c *copies) judge(sent int, exactlyOnce bool) error {
	for number := range sent {
		if n := c.times[number]; n == 0 || exactlyOnce && n > 1 {
			return fmt.Errorf("record %d was copied %d times", number, n)
		}
	}
	if len(c.times) != sent {
		return fmt.Errorf("%d records were sent, but %d were copied", sent, len(c.times))
	}
	return nil
}
