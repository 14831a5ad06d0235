package workload

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

type position struct {
	consumer string
	history.Partition
}

// StartConsumer starts a consumer without a group, which reads all topics from their start.
func (w *Clients) StartConsumer(name string) { w.start(name, (*client).consume) }

func (c *client) consume() error {
	// A log may end with a marker, so only the markers show that the consumer has reached the end.
	options := c.options(kgo.ConsumeTopics(history.Topics()...), kgo.KeepControlRecords())
	cl, err := kgo.NewClient(options...)
	if err != nil {
		return err
	}
	defer cl.Close()
	for c.ctx.Err() == nil {
		records := c.received(cl.PollFetches(c.ctx), "")
		if len(records) == 0 || !c.draining.Load() { // at the end, the run waits for the consumers
			c.pace()
		}
		c.mu.Lock()
		for _, r := range records {
			c.positions[position{c.name, partitionOf(r)}] = r.Offset + 1
		}
		c.successes[c.name] += len(records)
		c.mu.Unlock()
	}
	return nil
}

// Consumed returns an error unless all consumers without a group have reached end.
func (w *Clients) Consumed(p history.Partition, end int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, name := range []string{history.Live, history.Late, history.Final} {
		if at := w.positions[position{name, p}]; at < end {
			return fmt.Errorf("%s is at offset %d of %s, which ends at %d", name, at, p.Name(), end)
		}
	}
	return nil
}

func member(group string) []kgo.Opt {
	return []kgo.Opt{
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(history.Plain), kgo.DisableAutoCommit(),
		kgo.SessionTimeout(10 * time.Second), kgo.RebalanceTimeout(20 * time.Second),
	}
}

// join consumes as a member of a group, and leaves after a while to cause a rebalance.
func (c *client) join(group string, more ...kgo.Opt) error {
	more = append(more, kgo.BlockRebalanceOnPoll())
	cl, err := kgo.NewClient(append(c.options(member(group)...), more...)...)
	if err != nil {
		return err
	}
	defer cl.CloseAllowingRebalance()
	for c.pace() && c.random.IntN(200) > 0 {
		if records := c.received(cl.PollFetches(c.ctx), group); len(records) > 0 {
			c.recordOffsets(history.Commit, group, records)
			if err := cl.CommitRecords(c.ctx, records...); err != nil {
				return err
			}
			c.recordOffsets(history.Stored, group, records)
			c.succeed(group)
		}
		cl.AllowRebalance()
	}
	return nil
}

// received adds the result of a poll to the history, and returns its records.
func (c *client) received(fetches kgo.Fetches, group string) []*kgo.Record {
	fetches.EachError(func(topic string, index int32, err error) {
		kind := history.Note
		if errors.As(err, new(*kgo.ErrDataLoss)) || errors.Is(err, kerr.OffsetOutOfRange) {
			kind = history.Fatal
		}
		c.report(kind, fmt.Errorf("fetching %s-%d: %w", topic, index, err))
	})
	records := fetches.Records()
	for _, r := range records {
		if !r.Attrs.IsControl() {
			e := c.event(history.Read, r)
			e.Group = group
			c.history.Add(e)
		}
	}
	return records
}
