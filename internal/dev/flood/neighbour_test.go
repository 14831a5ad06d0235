//go:build memory && linux

package flood

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// neighbour is the well-behaved client. In each cycle it produces a record idempotently, consumes
// it in a group and commits. It stops at the first error that a node returns.
type neighbour struct {
	client *kgo.Client
	cycles atomic.Int64
	ctx    context.Context // its cause is why the neighbour has stopped
	stop   context.CancelCauseFunc
}

func startNeighbour(addrs []string) (*neighbour, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(addrs...), kgo.ClientID("neighbour"),
		kgo.DefaultProduceTopic("neighbour"), kgo.ProducerLinger(0),
		kgo.ConsumeTopics("neighbour"), kgo.ConsumerGroup("neighbour"), kgo.DisableAutoCommit(),
		kgo.FetchMaxWait(10*pause), kgo.MetadataMinAge(pause), kgo.RequestRetries(1<<20),
		kgo.RetryBackoffFn(func(int) time.Duration { return pause }))
	if err != nil {
		return nil, err
	}
	n := &neighbour{client: client}
	n.ctx, n.stop = context.WithCancelCause(context.Background())
	go func() {
		defer client.Close()
		for ; n.ctx.Err() == nil; time.Sleep(pause) {
			if err := n.cycle(); err != nil {
				n.stop(fmt.Errorf("the neighbour failed: %w", err))
				return
			}
			n.cycles.Add(1)
		}
	}()
	return n, nil
}

func (n *neighbour) cycle() error {
	offset := n.cycles.Load()
	sent := kgo.StringRecord(strconv.FormatInt(offset, 10))
	if err := n.client.ProduceSync(n.ctx, sent).FirstErr(); err != nil {
		return fmt.Errorf("producing: %w", err)
	}
	for {
		fetches := n.client.PollFetches(n.ctx)
		if err := fetches.Err(); err != nil && !isDisconnection(err) {
			return fmt.Errorf("consuming: %w", err)
		}
		for _, r := range fetches.Records() {
			if string(r.Value) != strconv.FormatInt(r.Offset, 10) {
				return fmt.Errorf("record %s is at offset %d", r.Value, r.Offset)
			}
			if r.Offset == offset {
				return n.commit(r)
			}
		}
	}
}

func (n *neighbour) commit(r *kgo.Record) error {
	for ; ; time.Sleep(pause) {
		if err := n.client.CommitRecords(n.ctx, r); !isDisconnection(err) {
			return err
		}
	}
}

// isDisconnection reports whether an error comes from a node that is down.
func isDisconnection(err error) bool {
	_, is := errors.AsType[*net.OpError](err)
	return is
}
