package main

import (
	"context"
	"log"
	"time"

	"github.com/segmentio/kafka-go"
)

func segmentioProducer(ctx context.Context) error {
	w := &kafka.Writer{
		Addr: kafka.TCP(brokers...), Transport: &kafka.Transport{ClientID: name}, Topic: "out",
		RequiredAcks: kafka.RequireAll, Async: true, BatchTimeout: 10 * time.Millisecond,
		Completion: func(messages []kafka.Message, err error) {
			for _, m := range messages {
				report(m.Value, err)
			}
		},
	}
	eachLine(ctx, func(line []byte) {
		if err := w.WriteMessages(ctx, kafka.Message{Key: line, Value: line}); err != nil {
			log.Print(err)
		}
	})
	return w.Close()
}

func segmentioConsumer(ctx context.Context) error {
	r := kafka.NewReader(kafka.ReaderConfig{
		Brokers: brokers, GroupID: "g", Topic: "in",
		Dialer: &kafka.Dialer{ClientID: name, Timeout: kafka.DefaultDialer.Timeout},
	})
	for ctx.Err() == nil {
		m, err := r.FetchMessage(ctx)
		if report(m.Value, err); err != nil {
			time.Sleep(beforeRetry)
		} else if err := r.CommitMessages(ctx, m); err != nil {
			log.Print(err) // the partition's next commit covers this one
		}
	}
	return r.Close()
}
