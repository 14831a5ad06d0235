package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// transactionLengths has an entry for each producer of steadyTransactions.
var transactionLengths = []time.Duration{time.Second, time.Second, time.Second, 15 * time.Second}

// steadyTransactions writes at a row's rate. Each transaction has records in all partitions.
type steadyTransactions struct {
	row     *row
	bytes   atomic.Int64 // acknowledged
	clients []*kgo.Client
	running sync.WaitGroup
	errs    []error // by client

	isFinishing atomic.Bool
	cancel      context.CancelFunc
}

func startTransactions(ctx context.Context, r *row, addrs []string) (*steadyTransactions, error) {
	s := &steadyTransactions{row: r, errs: make([]error, len(transactionLengths))}
	ctx, s.cancel = context.WithCancel(ctx)
	for i, length := range transactionLengths {
		client, err := kgo.NewClient(append(retryEvery(javaBackoff), kgo.SeedBrokers(addrs...),
			kgo.TransactionalID(fmt.Sprint("producer-", i)), kgo.ProducerLinger(100*time.Millisecond),
			kgo.ProducerBatchCompression(kgo.NoCompression()))...)
		if err != nil {
			s.abandon()
			return nil, err
		}
		s.clients = append(s.clients, client)
		s.running.Go(func() {
			if err := s.produce(ctx, client, length); ctx.Err() == nil {
				s.errs[i] = err
			}
		})
	}
	return s, nil
}

func (s *steadyTransactions) produce(ctx context.Context, c *kgo.Client, each time.Duration) error {
	perSecond := s.row.Rate * 1e6 / float64(s.row.Size*len(transactionLengths))
	value, began, sent := make([]byte, s.row.Size), time.Now(), 0
	onAck := func(_ *kgo.Record, err error) {
		if err == nil { // else the commit fails
			s.bytes.Add(int64(len(value)))
		}
	}
	for !s.isFinishing.Load() && ctx.Err() == nil {
		if err := c.BeginTransaction(); err != nil {
			return err
		}
		for end := time.Now().Add(each); time.Now().Before(end) && !s.isFinishing.Load(); {
			// It does not make up for more than one second of delay.
			due := int(time.Since(began).Seconds() * perSecond)
			for sent = max(sent, due-int(perSecond)); sent < due; sent++ {
				partition := int32(sent) % s.row.partitions()
				c.Produce(ctx, &kgo.Record{Topic: topic, Partition: partition, Value: value}, onAck)
			}
			time.Sleep(20 * time.Millisecond)
		}
		if err := errors.Join(c.Flush(ctx), c.EndTransaction(ctx, kgo.TryCommit)); err != nil {
			return err
		}
	}
	return nil
}

// finish commits the open transactions.
func (s *steadyTransactions) finish() error {
	s.isFinishing.Store(true)
	s.running.Wait()
	return errors.Join(s.errs...)
}

// abandon leaves them open. It returns the errors that producers had before.
func (s *steadyTransactions) abandon() error {
	s.cancel()
	for _, client := range s.clients {
		go client.Close() // it may wait for a lost broker
	}
	s.clients = nil
	return s.finish()
}
