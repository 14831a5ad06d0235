package billing

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	pricingTime  = 200 * time.Millisecond // of one order, in another service
	batchTimeout = 30 * time.Second
	restartDelay = time.Second
)

// Bill runs one instance of the biller until ctx ends. After an error it starts again from the
// committed offsets, as a process does that its supervisor restarts.
func Bill(ctx context.Context, c Config, instance string, logf func(string, ...any)) {
	bill := billExactlyOnce
	if c.Bug == CommitFirst || c.Bug == Zombie {
		bill = billWithSeparateCommits
	}
	for {
		err := bill(ctx, c, instance)
		if ctx.Err() != nil {
			return
		}
		logf("%s restarts: %v", instance, err)
		time.Sleep(restartDelay)
	}
}

// consumerOptions forbid an automatic offset reset. A former leader that is cut off responds to a
// fetch from the committed offset with OFFSET_OUT_OF_RANGE, and a reset would bill orders again.
func consumerOptions(c Config, instance string) []kgo.Opt {
	return c.options(instance, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics(Orders),
		kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.DisableAutoCommit(), kgo.SessionTimeout(10*time.Second))
}

// billExactlyOnce commits the offsets of orders in the transaction that writes their invoices. So
// the group coordinator rejects the transaction of an instance that has lost its partitions.
func billExactlyOnce(ctx context.Context, c Config, instance string) error {
	// The balancer is eager. With a cooperative one, franz-go 1.22.2 keeps its partitions and their
	// old offsets if a JoinGroup finds that the group has removed it.
	opts := append(consumerOptions(c, instance), kgo.TransactionalID(instance),
		kgo.Balancers(kgo.StickyBalancer()))
	session, err := kgo.NewGroupTransactSession(opts...)
	if err != nil {
		return err
	}
	defer session.Close()
	return eachBatch(ctx, session.Client(), func(ctx context.Context, orders []*kgo.Record) error {
		if err := session.Begin(); err != nil {
			return err
		}
		if err := writeInvoices(ctx, session.Client(), orders); err != nil {
			return err
		}
		_, err := session.End(ctx, kgo.TryCommit) // after an abort, the session reads the orders again
		return err
	})
}

// billWithSeparateCommits commits offsets outside of the transaction, which is wrong in either
// order.
func billWithSeparateCommits(ctx context.Context, c Config, instance string) error {
	consumer, err := kgo.NewClient(append(consumerOptions(c, instance), kgo.BlockRebalanceOnPoll())...)
	if err != nil {
		return err
	}
	defer consumer.CloseAllowingRebalance()
	producer, err := kgo.NewClient(c.options(instance, kgo.TransactionalID(instance))...)
	if err != nil {
		return err
	}
	defer producer.Close()
	return eachBatch(ctx, consumer, func(ctx context.Context, orders []*kgo.Record) error {
		defer consumer.AllowRebalance()
		if c.Bug == CommitFirst {
			if err := consumer.CommitRecords(ctx, orders...); err != nil {
				return err
			}
			return transact(ctx, producer, orders)
		}
		if err := transact(ctx, producer, orders); err != nil {
			return err
		}
		return consumer.CommitRecords(ctx, orders...)
	})
}

func transact(ctx context.Context, producer *kgo.Client, orders []*kgo.Record) error {
	if err := producer.BeginTransaction(); err != nil {
		return err
	}
	if err := writeInvoices(ctx, producer, orders); err != nil {
		return err
	}
	return producer.EndTransaction(ctx, kgo.TryCommit)
}

// eachBatch processes orders up to the first error.
func eachBatch(ctx context.Context, consumer *kgo.Client,
	process func(context.Context, []*kgo.Record) error) error {
	for {
		fetches := consumer.PollRecords(ctx, 5)
		if err := errors.Join(ctx.Err(), fetches.Err()); err != nil {
			return err
		}
		batch, cancel := context.WithTimeout(ctx, batchTimeout)
		err := process(batch, fetches.Records())
		cancel()
		if err != nil {
			return err
		}
	}
}

func writeInvoices(ctx context.Context, producer *kgo.Client, orders []*kgo.Record) error {
	for _, order := range orders {
		time.Sleep(pricingTime)
		invoice := &kgo.Record{Topic: Invoices, Key: order.Key}
		written := make(chan error, 1)
		producer.Produce(ctx, invoice, func(_ *kgo.Record, err error) { written <- err })
		select {
		case err := <-written:
			if err != nil {
				return err
			}
		case <-ctx.Done(): // franz-go itself keeps waiting for a record that it has sent
			return ctx.Err()
		}
	}
	return nil
}
