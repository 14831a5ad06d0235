package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/lockstep/lockstep/internal/base/directio"
	"github.com/lockstep/lockstep/internal/testkit/harness"
)

var codecs = map[string]kgo.CompressionCodec{
	"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

// everydayRows are loads of ordinary applications, on one node.
func everydayRows() (rows []row) {
	for _, codec := range []string{"lz4", "snappy", "zstd", "gzip"} {
		rows = append(rows, row{
			Name: "produce " + codec, Kind: rawKind, Codec: codec, Size: 16 * kib, Window: 1,
			Connections: 4, Bytes: 768 * mib, figures: []figure{throughput, cpuPerGB},
		})
	}
	operations := []figure{operationRate, cpuPerOperation}
	rows = append(rows,
		row{Name: "offset commits", Kind: commitKind, Connections: 16, figures: operations},
		row{Name: "transactions", Kind: transactionKind, Connections: 8, figures: operations},
		row{Name: "compaction", Kind: keyedKind, Size: 200, Bytes: 128 * mib, Segment: 16 * mib,
			measure: measureCompaction, figures: []figure{throughput, cpuPerGB}},
		row{Name: "produce latency during old reads", Kind: pacedKind, Size: 16 * kib, Rate: 20,
			Fill: 1024 * mib, For: 5 * time.Second, prepare: fillOld, measure: measureBesideOldReads,
			figures: []figure{median, p99, oldReads}, goals: []goal{keepsUp(oldReads)}})
	for i := range rows {
		r := &rows[i]
		r.section, r.peers, r.warmed, r.Acks = &everydaySection, kafkaOnly, true, all
		r.settings, r.figures = []string{"log.cleaner.backoff.ms=100"}, append(r.figures, compilers)
		if r.Bytes == 0 {
			r.Bytes = 1024 * mib
		}
		if r.measure == nil {
			r.measure, r.For = measureWrites, burst
		}
		if r.Codec != "" {
			r.limitByBare(throughput, cpuPerGB)
		}
	}
	return rows
}

// operationBytes is what a commit or a transaction counts as, so that a small run ends soon.
const operationBytes = 16 * kib

func must(what string, err error) {
	if err != nil {
		log.Fatalf("%s: %v", what, err)
	}
}

// repeatWarm is repeat for operations whose first run finds a coordinator, which may take long.
func (j *job) repeatWarm(begin func(name string) (*kgo.Client, func() error)) result {
	var clients []func() int64
	for i := range j.Row.Connections {
		client, operate := begin(fmt.Sprint("bench-", i))
		defer client.Close()
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		must(j.Row.Name, harness.Poll(ctx, "the coordinator", operate))
		clients = append(clients, func() int64 { must(j.Row.Name, operate()); return operationBytes })
	}
	return j.repeat(clients)
}

// commitOffsets has a group for each client.
func commitOffsets(j job) result {
	return j.repeatWarm(func(group string) (*kgo.Client, func() error) {
		client, at := j.client(), int64(0)
		return client, func() error {
			var offsets kadm.Offsets
			at++
			offsets.AddOffset(topic, 0, at, -1)
			return kadm.NewClient(client).CommitAllOffsets(context.Background(), group, offsets)
		}
	})
}

// commitTransactions has ten records of 1 KiB in each transaction.
func commitTransactions(j job) result {
	value, ctx := make([]byte, kib), context.Background()
	return j.repeatWarm(func(id string) (*kgo.Client, func() error) {
		client := j.client(kgo.TransactionalID(id), kgo.DefaultProduceTopic(topic),
			kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0))
		return client, func() error {
			records := make([]*kgo.Record, 10)
			for i := range records {
				records[i] = &kgo.Record{Value: value}
			}
			must("beginning a transaction", client.BeginTransaction())
			err := client.ProduceSync(ctx, records...).FirstErr()
			return errors.Join(err, client.EndTransaction(ctx, err == nil))
		}
	})
}

// measureCompaction fills a topic that is not compacted, and measures from the change of its policy
// until the closed segments have shrunk to a quarter.
func measureCompaction(ctx context.Context, t *trial) ([]result, error) {
	c, fill := t.cluster, *t.row
	fill.For = time.Hour
	if err := t.createTopic(ctx, &fill); err != nil {
		return nil, err
	}
	if _, err := t.job(&fill).run(ctx); err != nil {
		return nil, err
	}
	closedBytes := func() (sum int64) {
		all := c.files(topic + "-0/*.log")
		for _, name := range all[:max(len(all)-1, 0)] {
			if info, err := os.Stat(name); err == nil {
				sum += info.Size()
			}
		}
		return sum
	}
	j, before, segments := t.job(&fill), closedBytes(), c.segments()
	err := t.settle(ctx)
	m := j.startMeter()
	err = errors.Join(err, c.alterTopic(ctx, map[string]string{"cleanup.policy": "compact"}))
	for err == nil && closedBytes() > before/4 {
		sleep(ctx, 10*time.Millisecond)
		err = ctx.Err()
	}
	r := m.result(before, 1)
	r.Segments = segments
	return []result{r}, errors.Join(err, c.deleteTopic(ctx))
}

// measureBesideOldReads runs the row's load while a consumer reads the filled part of the partition
// as fast as it can. Those records are evicted from the page cache again and again.
func measureBesideOldReads(ctx context.Context, t *trial) ([]result, error) {
	reads := *t.row
	reads.Kind, reads.Window, reads.Bytes = fetchKind, 1, 1<<50
	file, err := os.Open(t.cluster.files(topic + "-0/*.log")[0])
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if err := file.Sync(); err != nil {
		return nil, err
	}
	var read []result
	ended := make(chan error, 1)
	go func() {
		var err error
		read, err = t.job(&reads).run(ctx)
		ended <- err
	}()
	evicting, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		for ; evicting.Err() == nil; sleep(evicting, 250*time.Millisecond) {
			directio.Evict(file, 0, t.row.Fill)
		}
	}()
	results, err := t.job(t.row).run(ctx)
	if err = errors.Join(err, <-ended); err != nil {
		return nil, err
	}
	results[0].ConsumedMBPerSecond, results[0].Segments = read[0].MBPerSecond, t.cluster.segments()
	return results, nil
}
