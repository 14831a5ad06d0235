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
// calculates the same time from partition and offset. So a stall counts for each batch that it delays.
type mixed struct {
	job
	interval  time.Duration
	batches   int // of the whole run
	began     atomic.Pointer[time.Time]
	took      [mixedGroups][]time.Duration // by batch; each written by the partition's consumer
	unread    sync.WaitGroup               // batches, for each group
	ungreeted sync.WaitGroup               // partitions, for each group
	greeted   sync.Map                     // the groups and partitions that are done
}

// mixedLoad warms the cluster up for the row's WarmUp, and then measures mixedWindows times without
// a pause.
func mixedLoad(j job) (results []result) {
	x := &mixed{job: j, interval: time.Duration(1e9 / j.Row.Rate)}
	warmUp, window := int(j.Row.WarmUp/x.interval), max(int(j.Row.For/x.interval), 1)
	x.batches = warmUp + mixedWindows*window
	x.unread.Add(mixedGroups * x.batches)
	for group := range mixedGroups {
		x.took[group] = make([]time.Duration, x.batches)
	}
	producers := x.connectProducers()
	x.ungreeted.Add(mixedGroups * len(producers))
	x.joinGroups()
	x.greet(producers)
	x.began.Store(new(time.Now().Add(100 * time.Millisecond)))
	var acknowledged sync.WaitGroup
	for _, p := range producers {
		go x.send(p)
		acknowledged.Go(func() { x.readAcknowledgements(p) })
	}
	for first := warmUp; first < x.batches; first += window {
		time.Sleep(time.Until(x.due(first)))
		m := j.startMeter()
		time.Sleep(time.Until(x.due(first + window)))
		results = append(results, m.result(int64(window)*mixedBatchBytes, int64(window)))
	}
	acknowledged.Wait()
	x.unread.Wait()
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

// greet sends a batch to each partition that is not measured, and returns when all groups have it.
func (x *mixed) greet(producers []mixedProducer) {
	for _, p := range producers {
		if _, err := p.Write(p.next()); err != nil {
			log.Fatal(err)
		}
	}
	for _, p := range producers {
		checkProduced(readAnswer(p.responses))
	}
	x.ungreeted.Wait()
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

func (x *mixed) send(p mixedProducer) {
	for i := int(p.partition); i < x.batches; i += x.Row.Partitions {
		time.Sleep(time.Until(x.due(i)))
		if _, err := p.Write(p.next()); err != nil {
			log.Fatal(err)
		}
	}
}

func (x *mixed) readAcknowledgements(p mixedProducer) {
	for i := int(p.partition); i < x.batches; i += x.Row.Partitions {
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
			if r.Offset < mixedRecords {
				if _, again := x.greeted.Swap([2]int{group, int(r.Partition)}, true); !again {
					x.ungreeted.Done()
				}
				return
			}
			i := int(r.Offset/mixedRecords-1)*x.Row.Partitions + int(r.Partition)
			if took := &x.took[group][i]; *took == 0 { // a rebalance repeats records
				*took = now.Sub(x.due(i))
				x.unread.Done()
			}
		})
	}
}
