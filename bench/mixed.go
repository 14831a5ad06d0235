package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	mixedGroups  = 2
	mixedMembers = 5 // of each group
)

// mixed is many producers with a connection and a partition each, and consumer groups that read
// along.
//
// Batch i belongs to partition i modulo their number, and is due at a fixed time of its phase. A
// producer sends it then, whether or not it has the previous acknowledgement. A consumer calculates
// the same time from partition and offset. So a stall counts for each batch that it delays.
type mixed struct {
	job
	producers []mixedProducer
	phase     atomic.Pointer[phase]
	pending   sync.WaitGroup // producers, and batches for each group
}

// phase is the batches from first to before end, at one rate.
type phase struct {
	first, end int
	began      time.Time
	interval   time.Duration
	took       [mixedGroups][]time.Duration // by batch; each written by the partition's consumer
}

func (p *phase) due(batch int) time.Time {
	return p.began.Add(time.Duration(batch-p.first) * p.interval)
}

// startMixed connects the clients and warms the cluster up: with a batch to each partition at
// least, and until JIT compilers are nearly idle.
func startMixed(j job) *mixed {
	x := &mixed{job: j}
	x.phase.Store(new(phase))
	x.producers = x.connectProducers()
	if j.Bare {
		x.subscribe()
	} else {
		x.joinGroups()
	}
	toEach := time.Duration(j.Row.Partitions) * time.Duration(1e9/j.Row.Rate)
	for began := time.Now(); ; {
		pass := x.run(j.Row.Rate, max(j.Row.WarmUp, toEach), 1)[0]
		if pass.CompilerShare < nearlyIdle || time.Since(began) > j.WarmUpLimit {
			return x
		}
	}
}

// run measures so many windows of this length without a pause, at a rate of batches a second. It
// returns when the consumers have caught up.
func (x *mixed) run(rate float64, length time.Duration, count int) (results []result) {
	p := &phase{first: x.phase.Load().end, interval: time.Duration(1e9 / rate)}
	window := max(int(length/p.interval), 1)
	p.end = p.first + count*window
	x.start(p)
	for first := p.first; first < p.end; first += window {
		time.Sleep(time.Until(p.due(first)))
		m := x.startMeter()
		time.Sleep(time.Until(p.due(first + window)))
		results = append(results, m.result(int64(window)*mixedBatchBytes, int64(window)))
	}
	x.pending.Wait()
	for i := range results {
		var took []time.Duration
		for _, ofGroup := range p.took {
			took = append(took, ofGroup[i*window:][:window]...)
		}
		results[i].summarize(took)
	}
	return results
}

// start has the batches of a phase sent, beginning now.
func (x *mixed) start(p *phase) {
	for group := range p.took {
		p.took[group] = make([]time.Duration, p.end-p.first)
	}
	p.began = time.Now().Add(50 * time.Millisecond)
	x.phase.Store(p)
	x.pending.Add(mixedGroups * (p.end - p.first))
	for i := p.first; i < min(p.first+len(x.producers), p.end); i++ {
		producer := x.producers[i%len(x.producers)]
		x.pending.Go(func() { x.send(producer, i, p.end) })
		x.pending.Go(func() { x.readAcknowledgements(producer, i, p.end) })
	}
}

// mixedProducer is an idempotent producer of one partition.
type mixedProducer struct {
	net.Conn
	*eventBatches
	responses *bufio.Reader
}

func (x *mixed) connectProducers() []mixedProducer {
	producers := make([]mixedProducer, x.Row.Partitions)
	client := x.client(retryEvery(javaBackoff)...)
	defer client.Close()
	var wg sync.WaitGroup
	const atOnce = 8 // more would overflow the listener's backlog
	for first := range atOnce {
		wg.Go(func() {
			for p := first; p < len(producers); p += atOnce {
				batches, err := newEventBatches(client, int32(p))
				if err != nil {
					log.Fatal(err)
				}
				c := x.connect(int32(p))
				producers[p] = mixedProducer{c, batches, bufio.NewReader(c)}
			}
		})
	}
	wg.Wait()
	return producers
}

func (x *mixed) send(p mixedProducer, first, end int) {
	for i := first; i < end; i += x.Row.Partitions {
		time.Sleep(time.Until(x.phase.Load().due(i)))
		if _, err := p.Write(p.next()); err != nil {
			log.Fatal(err)
		}
	}
}

func (x *mixed) readAcknowledgements(p mixedProducer, first, end int) {
	for i := first; i < end; i += x.Row.Partitions {
		checkProduced(readAnswer(p.responses))
	}
}

// joinGroups starts the consumers, and returns when each has its share of the partitions.
func (x *mixed) joinGroups() {
	var assigned [mixedGroups * mixedMembers]atomic.Int64
	for i := range assigned {
		count := func(sign int) func(context.Context, *kgo.Client, map[string][]int32) {
			return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
				assigned[i].Add(int64(sign * len(partitions[topic])))
			}
		}
		group := i / mixedMembers
		go x.consume(group, x.client(append(retryEvery(javaBackoff),
			kgo.ConsumerGroup(fmt.Sprint("mixed-", os.Getpid(), "-", group)), kgo.ConsumeTopics(topic),
			kgo.HeartbeatInterval(500*time.Millisecond), // the group forms sooner
			kgo.FetchMaxWait(500*time.Millisecond),      // the Java client's default
			kgo.OnPartitionsAssigned(count(1)), kgo.OnPartitionsRevoked(count(-1)))...))
	}
	share := int64(x.Row.Partitions / mixedMembers)
	for balanced := false; !balanced; time.Sleep(20 * time.Millisecond) {
		balanced = true
		for i := range assigned {
			balanced = balanced && assigned[i].Load() >= share
		}
	}
}

// consume records when the last record of each batch arrives.
func (x *mixed) consume(group int, client *kgo.Client) {
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) {
			// The client joins again by itself, as it must while the coordinator is loading.
			if _, ofGroup := errors.AsType[*kgo.ErrGroupSession](err); !ofGroup {
				log.Fatalf("consuming: %v", err)
			}
			log.Print(err)
		})
		now := time.Now()
		fetches.EachRecord(func(r *kgo.Record) {
			if r.Offset%mixedRecords == mixedRecords-1 {
				x.receive(group, r.Partition, r.Offset, now)
			}
		})
	}
}

// receive records that a group has the batch with an offset.
func (x *mixed) receive(group int, partition int32, offset int64, now time.Time) {
	p, i := x.phase.Load(), int(offset/mixedRecords)*x.Row.Partitions+int(partition)
	if i >= p.first && p.took[group][i-p.first] == 0 { // a rebalance repeats records
		p.took[group][i-p.first] = now.Sub(p.due(i))
		x.pending.Done()
	}
}
