package main

import (
	"bufio"
	"context"
	"log"
	"runtime/debug"

	"github.com/twmb/franz-go/pkg/kgo"
)

// fillPartitions creates the topic, and writes a batch to each partition in turn.
func (t *trial) fillPartitions(ctx context.Context) error {
	if err := t.createTopic(ctx, t.row); err != nil {
		return err
	}
	r := *t.row
	r.Kind = roundRobinKind
	results, err := t.job(&r).run(ctx)
	if err == nil {
		t.filled = results[0].Count
	}
	return err
}

// produceRoundRobin writes the row's Fill, and counts the batches.
func produceRoundRobin(j job) result {
	const perRequest = 50
	batch, c := rawBatch(j.Row.Size), j.connect(0)
	defer c.Close()
	responses, partitions := bufio.NewReader(c), int64(j.Row.partitions())
	batches := max(j.Row.Fill/int64(len(batch))/partitions, 1) * partitions
	m := j.startMeter()
	for sent := int64(0); sent < batches; {
		var to []int32
		for ; sent < batches && len(to) < int(min(perRequest, partitions)); sent++ {
			to = append(to, int32(sent%partitions))
		}
		if _, err := c.Write(produceFrameOf(j.Row, batch, to...)); err != nil {
			log.Fatal(err)
		}
		checkAllProduced(readAnswer(responses))
	}
	return m.result(batches*int64(len(batch)), batches)
}

// consumeBacklog is a stock consumer that reads the job's batches from the start of all partitions.
// The time includes the first connection.
func consumeBacklog(j job) result {
	starts, next := map[int32]kgo.Offset{}, make([]int64, j.Row.partitions())
	for p := range j.Row.partitions() {
		starts[p] = kgo.NewOffset().At(0)
	}
	debug.SetGCPercent(400) // so that the consumer leaves more of the cores to the broker
	m := j.startMeter()
	client := j.client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: starts}))
	defer client.Close()
	for left := j.Filled * recordsIn(j.Row.Size); left > 0; {
		fetches := client.PollFetches(context.Background())
		must("fetching", fetches.Err())
		for r := range fetches.RecordsAll() {
			if r.Offset != next[r.Partition] {
				log.Fatalf("partition %d returned offset %d instead of %d",
					r.Partition, r.Offset, next[r.Partition])
			}
			next[r.Partition]++
			left--
		}
	}
	return m.result(j.Filled*int64(len(rawBatch(j.Row.Size))), j.Filled)
}
