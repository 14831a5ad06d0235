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
	mixedWindows = 3 // measurements of one run
)

// mixed is many producers with a connection and a partition each, and consumer groups that read
// along.
//
// Batch i of the run belongs to partition i modulo their number, and is due i intervals after the
// start. A producer sends it then, whether or not it has the previous acknowledgement. A consumer
// calculates the same time from partition and offset. So a stall counts for each batch that it
// delays.
type mixed struct {
	job
	interval time.Duration
	began    atomic.Pointer[time.Time]
	took     [mixedGroups][]time.Duration // by batch; each written by the partition's consumer
	pending  sync.WaitGroup               // producers, and batches for each group
}

// mixedLoad warms the cluster up for the row's WarmUp, with a batch to each partition at least. When
// the consumers have caught up, it measures mixedWindows times without a pause.
func mixedLoad(j job) (results []result) {
	x := &mixed{job: j, interval: time.Duration(1e9 / j.Row.Rate)}
	warmUp := max(int(j.Row.WarmUp/x.interval), j.Row.Partitions)
	window := max(int(j.Row.For/x.interval), 1)
	end := warmUp + mixedWindows*window
	for group := range mixedGroups {
		x.took[group] = make([]time.Duration, end)
	}
	producers := x.connectProducers()
	x.joinGroups()
	x.start(producers, 0, warmUp)
	x.pending.Wait()
	x.start(producers, warmUp, end)
	for first := warmUp; first < end; first += window {
		time.Sleep(time.Until(x.due(first)))
		m := j.startMeter()
		time.Sleep(time.Until(x.due(first + window)))
		results = append(results, m.result(int64(window)*mixedBatchBytes, int64(window)))
	}
	x.pending.Wait()
	for i := range results {
		var took []time.Duration
		for _, ofGroup := range x.took {
			took = append(took, ofGroup[warmUp+i*window:][:window]...)
		}
		results[i].summarize(took)
	}
	return results
}

func (x *mixed) due(batch int) time.Time {
	return x.began.Load().Add(time.Duration(batch) * x.interval)
}

// start has the batches from first to before end sent at the row's rate, beginning now.
func (x *mixed) start(producers []mixedProducer, first, end int) {
	x.began.Store(new(time.Now().Add(50*time.Millisecond - time.Duration(first)*x.interval)))
	x.pending.Add(mixedGroups * (end - first))
	for i := first; i < min(first+len(producers), end); i++ {
		p := producers[i%len(producers)]
		x.pending.Go(func() { x.send(p, i, end) })
		x.pending.Go(func() { x.readAcknowledgements(p, i, end) })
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
		time.Sleep(time.Until(x.due(i)))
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
			if r.Offset%mixedRecords != mixedRecords-1 {
				return
			}
			i := int(r.Offset/mixedRecords)*x.Row.Partitions + int(r.Partition)
			if took := &x.took[group][i]; *took == 0 { // a rebalance repeats records
				*took = now.Sub(x.due(i))
				x.pending.Done()
			}
		})
	}
}
