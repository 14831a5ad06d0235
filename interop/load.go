package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// load is a producer that writes "0", "1", … to the partitions of a topic in turn, all the time.
type load struct {
	client *kgo.Client
	end    context.CancelFunc
	ended  chan struct{}
	once   sync.Once
	sent   int
	acked  atomic.Int64
	err    atomic.Pointer[error] // the first record that was refused
}

func (e *env) startLoad(ctx context.Context, topic string, partitions int32) (*load, error) {
	client, err := e.franz(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DefaultProduceTopic(topic), kgo.RecordDeliveryTimeout(time.Minute))
	if err != nil {
		return nil, err
	}
	ctx, end := context.WithCancel(ctx)
	w := &load{client: client, end: end, ended: make(chan struct{})}
	go w.run(ctx, partitions)
	return w, nil
}

func (w *load) run(ctx context.Context, partitions int32) {
	defer close(w.ended)
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		r := &kgo.Record{Partition: int32(w.sent) % partitions, Value: fmt.Append(nil, w.sent)}
		w.sent++
		w.client.Produce(context.Background(), r, func(_ *kgo.Record, err error) {
			if err != nil {
				w.err.CompareAndSwap(nil, &err)
				return
			}
			w.acked.Add(1)
		})
	}
}

// replace stops a node as an operator does and starts it with another binary. It returns when records are acknowledged again.
func (w *load) replace(ctx context.Context, n *harness.Node, binary string) error {
	if err := n.Stop(ctx); err != nil {
		return fmt.Errorf("controlled shutdown: %w", err)
	}
	n.Broker = harness.Lockstepd{Binary: binary}
	if err := n.Start(ctx); err != nil {
		return err
	}
	before := w.acked.Load()
	return await(ctx, func() (bool, error) {
		if err := w.err.Load(); err != nil {
			return false, *err
		}
		return w.acked.Load() > before+10, nil
	})
}

// stop waits until all is acknowledged and says how many records were sent.
func (w *load) stop() (sent int, err error) {
	w.once.Do(func() {
		w.end()
		<-w.ended
		err = w.client.Flush(context.Background())
		w.client.Close()
	})
	if refused := w.err.Load(); err == nil && refused != nil {
		err = *refused
	}
	return w.sent, err
}
