package main

import (
	"bufio"
	"encoding/binary"
	"log"
	"net"
	"slices"
	"sync"
	"time"
)

// consumeTail writes the row's rate of batches to an empty partition, and each of the row's
// connections reads all of them. A latency counts from the time at which a batch was due until a
// consumer has it.
func consumeTail(j job) result {
	frame, batchBytes := produceFrame(j.Row)
	batches := max(int64(j.Row.Rate*j.Row.For.Seconds()), leastBytes/batchBytes)
	interval := j.Row.For / time.Duration(batches)
	producer, consumers := j.connect(0), make([]net.Conn, j.Row.Connections)
	for i := range consumers {
		consumers[i] = j.connect(0)
	}
	began := time.Now().Add(100 * time.Millisecond) // by then all consumers wait
	due := func(batch int64) time.Time { return began.Add(time.Duration(batch) * interval) }
	took := make([][]time.Duration, len(consumers))
	var all sync.WaitGroup
	for i, c := range consumers {
		all.Go(func() { took[i] = j.follow(c, batches, due) })
	}
	time.Sleep(time.Until(began))
	m := j.startMeter()
	responses := bufio.NewReader(producer)
	for i := range batches {
		time.Sleep(time.Until(due(i)))
		if _, err := producer.Write(frame); err != nil {
			log.Fatal(err)
		}
		checkProduced(readAnswer(responses))
	}
	all.Wait()
	deliveries := slices.Concat(took...)
	r := m.result(int64(len(deliveries))*batchBytes, int64(len(deliveries)))
	r.summarize(deliveries)
	return r
}

// follow reads so many batches with one request in flight, and returns the latency of each.
func (j *job) follow(c net.Conn, batches int64, due func(int64) time.Time) (took []time.Duration) {
	batchBytes, records := int64(len(rawBatch(j.Row.Size))), recordsIn(j.Row.Size)
	request, r := fetchFrame(0, ceilingFetchBytes), bufio.NewReaderSize(c, 64<<10)
	for next := int64(0); next < batches; {
		binary.BigEndian.PutUint64(request[4+fetchOffsetAt:], uint64(next*records))
		if _, err := c.Write(request); err != nil {
			log.Fatal(err)
		}
		bytes, err := skipFetched(r, next*records, false)
		if err != nil {
			log.Fatalf("fetching offset %d: %v", next*records, err)
		}
		for end := next + bytes/batchBytes; next < end; next++ {
			took = append(took, time.Since(due(next)))
		}
	}
	return took
}
