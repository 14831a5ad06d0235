package main

import (
	"context"
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

func franzOptions(more ...kgo.Opt) []kgo.Opt {
	return append(more, kgo.SeedBrokers(brokers...), kgo.ClientID(name))
}

func franzProducer(ctx context.Context) error {
	c, err := kgo.NewClient(franzOptions()...)
	if err != nil {
		return err
	}
	defer c.Close()
	eachLine(ctx, func(line []byte) {
		r := &kgo.Record{Topic: "out", Key: line, Value: line}
		c.Produce(context.Background(), r, func(r *kgo.Record, err error) { report(r.Value, err) })
	})
	return c.Flush(context.Background())
}

func franzConsumer(ctx context.Context) error {
	c, err := kgo.NewClient(franzOptions(kgo.ConsumerGroup("g"), kgo.ConsumeTopics("in"))...)
	if err != nil {
		return err
	}
	defer c.Close()
	for ctx.Err() == nil {
		fetches := c.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		fetches.EachRecord(func(r *kgo.Record) { report(r.Value, nil) })
	}
	return nil
}

// franzPipeline exits after an error of End, which the library documents as not retriable.
func franzPipeline(ctx context.Context) error {
	s, err := kgo.NewGroupTransactSession(franzOptions(kgo.ConsumerGroup("g"),
		kgo.ConsumeTopics("in"), kgo.TransactionalID(name),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	if err != nil {
		return err
	}
	defer s.Close()
	for ctx.Err() == nil {
		fetches := s.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		if fetches.NumRecords() == 0 {
			continue
		}
		if err := s.Begin(); err != nil {
			return err
		}
		first := kgo.AbortingFirstErrPromise(s.Client())
		fetches.EachRecord(func(r *kgo.Record) {
			out := &kgo.Record{Topic: "out", Key: r.Key, Value: r.Value}
			s.Produce(context.Background(), out, first.Promise())
		})
		if _, err := s.End(context.Background(), first.Err() == nil); err != nil {
			return err
		}
	}
	return nil
}
