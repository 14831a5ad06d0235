package billing

import (
	"context"
	"sync"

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
		kgo.FetchIsolationLevel(isolation))...)
	if err != nil {
		return err
	}
	defer client.Close()
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(l.add) // the client retries failed fetches
	}
	return nil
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
