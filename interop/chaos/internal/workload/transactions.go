package workload

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

// transactionTimeout is shorter than the longest faults, so that some transactions time out.
const transactionTimeout = 15 * time.Second

func (c *client) transactional(more ...kgo.Opt) []kgo.Opt {
	return append(c.options(more...),
		kgo.TransactionalID(c.name), kgo.TransactionTimeout(transactionTimeout))
}

// transact writes transactions over three topics. It aborts some, and leaves a few open for the
// next session to fence.
func (c *client) transact() error {
	cl, err := kgo.NewClient(c.transactional()...)
	if err != nil {
		return err
	}
	defer cl.Close()
	for c.pace() && !c.draining.Load() {
		txn, err := c.begin(cl, c.records(2, history.Ledger, history.Compacted, history.Tiered))
		if err != nil || !c.pace() || c.random.IntN(50) == 0 {
			return err
		}
		commit := c.random.IntN(4) > 0
		if commit {
			c.history.Add(history.Event{Kind: history.EndTxn, Txn: txn})
		}
		if err := cl.EndTransaction(c.ctx, kgo.TransactionEndTry(commit)); err != nil {
			return fmt.Errorf("ending %s: %w", txn, err)
		}
		if commit {
			c.history.Add(history.Event{Kind: history.Committed, Txn: txn})
			c.succeed(c.name)
		}
	}
	return nil
}

// begin starts a transaction, and returns its name once all its records are acknowledged.
func (c *client) begin(cl *kgo.Client, records []*kgo.Record) (string, error) {
	if err := cl.BeginTransaction(); err != nil {
		return "", err
	}
	txn, results := fmt.Sprint("transaction-", c.serial.Add(1)), make(chan error, len(records))
	for _, r := range records {
		c.send(cl, r, txn, func(err error) { results <- err })
	}
	for range records {
		select {
		case <-c.ctx.Done():
			return "", c.ctx.Err()
		case err := <-results:
			if err != nil {
				return "", fmt.Errorf("writing %s: %w", txn, err)
			}
		}
	}
	return txn, nil
}

// copyRecords is consume-transform-produce from history.Plain to history.Copies.
func (c *client) copyRecords() error {
	session, err := kgo.NewGroupTransactSession(c.transactional(member(history.Copier)...)...)
	if err != nil {
		return err
	}
	defer session.Close()
	// This fences the previous session before the new one fetches its offsets.
	_, _, err = session.Client().ProducerID(c.ctx)
	for err == nil && c.wait(2*tick) {
		if records := c.received(session.PollFetches(c.ctx), history.Copier); len(records) > 0 {
			err = c.copyOnce(session, records)
		}
	}
	return err
}

func (c *client) copyOnce(session *kgo.GroupTransactSession, records []*kgo.Record) error {
	copies := make([]*kgo.Record, len(records))
	for i, r := range records {
		id := c.event(history.Read, r).ID
		copies[i] = &kgo.Record{Topic: history.Copies, Partition: r.Partition, Key: []byte(id)}
	}
	txn, err := c.begin(session.Client(), copies)
	if err != nil {
		return err
	}
	commit := c.random.IntN(10) > 0
	if commit {
		c.history.Add(history.Event{Kind: history.EndTxn, Txn: txn})
		c.recordOffsets(history.Commit, history.Copier, records)
	}
	committed, err := session.End(c.ctx, kgo.TransactionEndTry(commit))
	if committed {
		c.history.Add(history.Event{Kind: history.Committed, Txn: txn})
		c.recordOffsets(history.Stored, history.Copier, records)
		c.succeed(history.Copier)
	}
	return err
}
