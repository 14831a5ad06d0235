package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// scatteredRow writes small batches to many partitions, with flush.messages=1 and without.
func scatteredRow(name string, nodes int, goals ...goal) row {
	r := row{
		Name: name, section: &durableSection, peers: kafkaOnly, nodes: nodes, Kind: scatteredKind,
		prepare: createOwnTopic, measure: measureScattered, warmed: true, rounds: 5, last: true,
		Partitions: 500, Connections: 16, Acks: all, Size: 1200, For: 2 * time.Second, Bytes: 512 * mib,
		figures: []figure{requestRate, median, p99, unflushedRate, durableShare}, goals: goals,
	}
	r.limitByBare(requestRate, durableShare)
	return r
}

func createOwnTopic(ctx context.Context, t *trial) error { return t.createTopic(ctx, t.row) }

// measureScattered runs the load twice on the row's one topic. A short pass after each change of
// flush.messages lets the brokers fsync what is left.
func measureScattered(ctx context.Context, t *trial) (results []result, err error) {
	short, unflushed := *t.row, 0.0
	short.For /= 10
	for _, flush := range []string{fmt.Sprint(1 << 62), "1"} {
		if results != nil {
			unflushed = results[0].RequestsPerSecond
		}
		if err = t.cluster.alterTopic(ctx, map[string]string{"flush.messages": flush}); err == nil {
			_, err = t.job(&short).run(ctx)
		}
		if err == nil {
			results, err = t.load(ctx, t.row)
		}
		if err != nil {
			return nil, err
		}
	}
	results[0].UnflushedRate = unflushed
	return results, nil
}

// scatteredProduce has one request in flight on each connection.
func scatteredProduce(j job) result {
	const prepared, batches = 256, 10
	batch := rawBatch(j.Row.Size)
	var clients []func() int64
	for i := range int32(j.Row.Connections) {
		var led []int32
		for p := i % int32(len(j.Addrs)); p < j.Row.partitions(); p += int32(len(j.Addrs)) {
			led = append(led, p)
		}
		n, random := min(batches, len(led)), rand.New(rand.NewPCG(1, uint64(i)))
		frames := make([][]byte, prepared)
		for k := range frames {
			random.Shuffle(len(led), func(a, b int) { led[a], led[b] = led[b], led[a] })
			frames[k] = produceFrameOf(j.Row, batch, led[:n]...)
		}
		c := j.connect(i)
		defer c.Close()
		responses := bufio.NewReader(c)
		clients = append(clients, func() int64 {
			if _, err := c.Write(frames[random.IntN(prepared)]); err != nil {
				log.Fatal(err)
			}
			checkAllProduced(readAnswer(responses))
			return int64(n * len(batch))
		})
	}
	return j.repeat(clients)
}

func checkAllProduced(answer []byte) {
	const header = 5 // the correlation id and the tags
	resp := kmsg.ProduceResponse{Version: 9}
	if err := resp.UnsafeReadFrom(answer[header:]); err != nil {
		log.Fatal(err)
	}
	for _, p := range resp.Topics[0].Partitions {
		if p.ErrorCode != 0 {
			log.Fatalf("produce to partition %d failed with error %d", p.Partition, p.ErrorCode)
		}
	}
}

// repeat runs each client's operation in a loop until the row ends. An operation returns its bytes.
func (j *job) repeat(clients []func() int64) result {
	took, moved := make([][]time.Duration, len(clients)), make([]int64, len(clients))
	var wg sync.WaitGroup
	m := j.startMeter()
	for i, operate := range clients {
		wg.Go(func() {
			for !m.enough(moved[i] * int64(len(clients))) {
				began := time.Now()
				moved[i] += operate()
				took[i] = append(took[i], time.Since(began))
			}
		})
	}
	wg.Wait()
	all, bytes := slices.Concat(took...), int64(0)
	for _, n := range moved {
		bytes += n
	}
	r := m.result(bytes, int64(len(all)))
	r.summarize(all)
	return r
}
