package billing

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Ledger counts the invoices of each order.
type Ledger struct {
	mu       sync.Mutex
	invoices map[string]int
}

// Run reads invoices until ctx ends.
func (l *Ledger) Run(ctx context.Context, c Config) error {
	isolation := kgo.ReadCommitted()
	if c.Bug == ReadUncommitted {
		isolation = kgo.ReadUncommitted() // the default of most clients
	}
	client, err := kgo.NewClient(c.options("ledger", kgo.ConsumeTopics(Invoices),
		kgo.FetchIsolationLevel(isolation), kgo.KeepRetryableFetchErrors())...)
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		fetches.EachRecord(l.add)
		fetches.EachError(func(topic string, partition int32, err error) {
			if isBroken(c, err) { // otherwise the client retries
				client.PauseFetchPartitions(map[string][]int32{topic: {partition}})
			}
		})
	}
	return nil
}

// isBroken reports whether a partition's error needs an operator.
func isBroken(c Config, err error) bool {
	e, ok := errors.AsType[*kerr.Error](err)
	if c.Bug == UnlistedError { // the errors that its author has seen
		return ok && !slices.Contains([]*kerr.Error{
			kerr.NotLeaderForPartition, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch,
			kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.OffsetNotAvailable,
			kerr.LeaderNotAvailable,
		}, e)
	}
	return ok && !e.Retriable
}

func (l *Ledger) add(invoice *kgo.Record) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.invoices == nil {
		l.invoices = map[string]int{}
	}
	l.invoices[string(invoice.Key)]++
}

// Count returns the number of an order's invoices.
func (l *Ledger) Count(order string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.invoices[order]
}
