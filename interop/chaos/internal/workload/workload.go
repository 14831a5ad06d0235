// Package workload runs franz-go clients at a bounded rate, and records all that they observe.
package workload

import (
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
)

const (
	// Partitions is the number of partitions of each topic.
	Partitions = 3
	// tick is the pause between two steps of a client.
	tick = 300 * time.Millisecond
)

// Clients are all clients of a run.
type Clients struct {
	brokers []string
	seed    uint64
	history *history.Writer
	started time.Time

	ctx       context.Context
	cancel    context.CancelFunc
	running   sync.WaitGroup
	draining  atomic.Bool  // the producers start nothing new
	producers atomic.Int64 // still running
	serial    atomic.Int64 // of records and transactions
	bookmarks atomic.Int64

	mu        sync.Mutex
	successes map[string]int     // by workload
	positions map[position]int64 // the next offsets of the consumers without a group
}

// client is one workload's goroutine. It outlives its connections and sessions.
type client struct {
	*Clients
	name   string
	random *rand.Rand
}

// Start starts the producers, the groups and the consumer history.Live.
func Start(ctx context.Context, brokers []string, seed uint64, h *history.Writer) *Clients {
	w := &Clients{
		brokers: brokers, seed: seed, history: h, started: time.Now(),
		successes: map[string]int{}, positions: map[position]int64{},
	}
	w.ctx, w.cancel = context.WithCancel(ctx)
	w.startProducer("idempotent", (*client).produce)
	w.startProducer("bookmarks", (*client).bookmark)
	for _, n := range []string{"-1", "-2"} {
		w.startProducer("transactional"+n, (*client).transact)
		w.start(history.Copier+n, (*client).copyRecords)
		w.start(history.Classic+n, func(c *client) error { return c.join(history.Classic) })
		w.start(history.Consumer+n, func(c *client) error {
			return c.join(history.Consumer, kgo.ServerSideBalancer())
		})
	}
	w.StartConsumer(history.Live)
	return w
}

func (w *Clients) start(name string, session func(*client) error) {
	w.running.Go(func() { w.repeat(name, session, func() bool { return false }) })
}

func (w *Clients) startProducer(name string, session func(*client) error) {
	w.producers.Add(1)
	w.running.Go(func() {
		defer w.producers.Add(-1)
		w.repeat(name, session, w.draining.Load)
	})
}

// repeat starts a new session whenever one ends, as a supervisor restarts an application.
func (w *Clients) repeat(name string, session func(*client) error, finished func() bool) {
	stream := uint64(crc32.ChecksumIEEE([]byte(name)))
	c := &client{w, name, rand.New(rand.NewPCG(w.seed, stream))}
	for w.pace() && !finished() {
		if err := session(c); err != nil {
			c.report(history.Note, err)
		}
	}
}

// Drain lets the producers finish. It returns an error until they all have.
func (w *Clients) Drain(context.Context) error {
	w.draining.Store(true)
	if n := w.producers.Load(); n > 0 {
		return fmt.Errorf("%d producers wait for a response", n)
	}
	return nil
}

// Close stops all clients.
func (w *Clients) Close() {
	w.cancel()
	w.running.Wait()
}

// Progress returns a function that returns an error until each workload has succeeded once more.
func (w *Clients) Progress() func(context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	before := maps.Clone(w.successes)
	names := append(history.Groups(),
		history.Live, "idempotent", "bookmarks", "transactional-1", "transactional-2")
	return func(context.Context) error {
		w.mu.Lock()
		defer w.mu.Unlock()
		for _, name := range names {
			if w.successes[name] == before[name] {
				return fmt.Errorf("the workload %q makes no progress", name)
			}
		}
		return nil
	}
}

func (w *Clients) succeed(name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.successes[name]++
}

// pace waits for a tick, and reports whether the run continues.
func (w *Clients) pace() bool { return w.wait(tick) }

func (w *Clients) wait(d time.Duration) bool {
	time.Sleep(d)
	return w.ctx.Err() == nil
}

func (c *client) report(kind history.Kind, err error) {
	if c.ctx.Err() == nil {
		c.history.Addf(kind, "%s: %v", c.name, err)
	}
}

func (c *client) options(more ...kgo.Opt) []kgo.Opt {
	return append([]kgo.Opt{
		kgo.SeedBrokers(c.brokers...), kgo.ClientID(c.name), kgo.WithContext(c.ctx),
		kgo.MetadataMinAge(time.Second), kgo.DialTimeout(3 * time.Second),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchMaxBytes(8192), // a batch must fit into a segment
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(time.Second),
		kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
	}, more...)
}

// event describes a record.
func (c *client) event(kind history.Kind, r *kgo.Record) history.Event {
	e := history.Event{
		Kind: kind, Client: c.name, Partition: partitionOf(r), Offset: r.Offset,
		Sum: history.Sum(r.Key, r.Value, r.Timestamp.UnixMilli()),
	}
	if len(r.Headers) == 1 {
		e.ID = string(r.Headers[0].Value)
	}
	return e
}

func partitionOf(r *kgo.Record) history.Partition {
	return history.Partition{Topic: r.Topic, Index: r.Partition}
}
