package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"runtime/debug"

	"github.com/twmb/franz-go/pkg/kgo"
)

// numbered gives each offset a value of its own, so that a consumer can verify what it reads.
// The values are random bytes, because an S3 server may compress what it stores.
type numbered struct {
	pool []byte
	size int64
}

// poolBytes is a prime, so values repeat only after so many offsets. It fits in the CPU's cache.
const poolBytes = 262_139

func newNumbered(size int) numbered {
	pool := make([]byte, poolBytes+size)
	rand.NewChaCha8([32]byte{}).Read(pool)
	return numbered{pool, int64(size)}
}

func (n numbered) value(offset int64) []byte {
	at := offset * n.size % poolBytes
	return n.pool[at : at+n.size]
}

// check returns an error unless r is the record that was written at this offset.
func (n numbered) check(r *kgo.Record, offset int64) error {
	if r.Offset != offset {
		return fmt.Errorf("the consumer got offset %d instead of %d", r.Offset, offset)
	}
	if !bytes.Equal(r.Value, n.value(offset)) {
		return fmt.Errorf("offset %d does not have the value that was written", offset)
	}
	return nil
}

// produceNumbered writes the row's volume to an empty partition, in batches of 64 KiB.
func produceNumbered(j job) result {
	client := j.client(kgo.DefaultProduceTopic(topic), kgo.ProducerBatchMaxBytes(64*kib),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	values := newNumbered(j.Row.Size)
	count := j.Row.Bytes / values.size
	m := j.startMeter()
	for offset := range count {
		record := &kgo.Record{Value: values.value(offset)}
		client.Produce(context.Background(), record, func(_ *kgo.Record, err error) {
			if err != nil {
				log.Fatalf("producing: %v", err)
			}
		})
	}
	if err := client.Flush(context.Background()); err != nil {
		log.Fatalf("producing: %v", err)
	}
	return m.result(count*values.size, count)
}

// consumeNumbered is a stock consumer that reads and verifies the job's records from offset 0.
// They take the row's Bytes in the log. The time includes the first connection.
func consumeNumbered(j job) result {
	options := []kgo.Opt{kgo.ConsumePartitions(
		map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(0)}})}
	if j.Row.FetchBytes > 0 {
		options = append(options, kgo.FetchMaxPartitionBytes(j.Row.FetchBytes))
	}
	values := newNumbered(j.Row.Size)
	// With the default, this small heap is collected after every few responses, which doubles the
	// consumer's CPU time.
	debug.SetGCPercent(800)
	own, store := mustCPUOf(os.Getpid()), mustCPUOf(j.Store...)
	m := j.startMeter()
	client := j.client(options...)
	defer client.Close()
	for next := int64(0); next < j.Filled; {
		fetches := client.PollFetches(context.Background())
		if err := fetches.Err(); err != nil {
			log.Fatalf("fetching offset %d: %v", next, err)
		}
		for r := range fetches.RecordsAll() {
			if err := values.check(r, next); err != nil {
				log.Fatal(err)
			}
			next++
		}
	}
	r, gigabytes := m.result(j.Row.Bytes, j.Filled), float64(j.Row.Bytes)/1e9
	r.ConsumerCPU = (mustCPUOf(os.Getpid()) - own).Seconds() / gigabytes
	r.StoreCPU = (mustCPUOf(j.Store...) - store).Seconds() / gigabytes
	return r
}
