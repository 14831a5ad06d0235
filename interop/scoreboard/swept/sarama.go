package main

import (
	"context"
	"log"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

func saramaProducer(ctx context.Context) error {
	config := sarama.NewConfig()
	config.ClientID, config.Net.MaxOpenRequests = name, 1
	config.Producer.Idempotent, config.Producer.RequiredAcks = true, sarama.WaitForAll
	config.Producer.Return.Successes = true
	p, err := sarama.NewAsyncProducer(brokers, config)
	if err != nil {
		return err
	}
	var results sync.WaitGroup
	results.Go(func() {
		for m := range p.Successes() {
			report(m.Value.Encode())
		}
	})
	results.Go(func() {
		for err := range p.Errors() {
			log.Print(err)
		}
	})
	eachLine(ctx, func(line []byte) {
		text := sarama.ByteEncoder(line)
		p.Input() <- &sarama.ProducerMessage{Topic: "out", Key: text, Value: text}
	})
	p.AsyncClose()
	results.Wait()
	return nil
}

func saramaConsumer(ctx context.Context) error {
	config := sarama.NewConfig()
	config.ClientID, config.Consumer.Offsets.Initial = name, sarama.OffsetOldest
	group, err := sarama.NewConsumerGroup(brokers, "g", config)
	if err != nil {
		return err
	}
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{"in"}, printer{}); err != nil {
			log.Print(err)
			time.Sleep(beforeRetry)
		}
	}
	return group.Close()
}

type printer struct{}

func (printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (printer) ConsumeClaim(s sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case m, ok := <-claim.Messages():
			if !ok {
				return nil
			}
			report(m.Value, nil)
			s.MarkMessage(m, "")
		case <-s.Context().Done():
			return nil
		}
	}
}
