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
)

// The release that has one fetch in flight for each leader, as a server and as a commit.
const singleFetchRelease, singleFetchCommit = "1.5.0", "87b72557"

// lightKind is many producers that each send a small batch now and then.
const lightKind = "light"

var (
	distanceSection = section{"distance", []string{lockstepd, kafka, singleFetchRelease}}

	plainRoundTrip = figure{"plain round trip", "ms", func(r *result) float64 { return r.RoundTripMs }}
	partitionRate  = figure{"one partition", throughput.unit, throughput.of}
)

// distanceRows share a cluster. The distance falls from row to row, because lockstepd notices a
// longer one only after a minute.
func distanceRows() (rows []row) {
	for _, ms := range []time.Duration{60, 10, 2} {
		rows = append(rows, row{
			Name: fmt.Sprintf("replicas %d ms apart", ms), section: &distanceSection,
			measure: measureDistant, peers: []string{kafka, singleFetchRelease},
			nodes: 3, roundTrip: ms * time.Millisecond, warmed: true,
			Kind: rawKind, Acks: all, Size: 512 * kib, Connections: 4, Window: 4,
			Bytes: 384 * mib, For: 3 * time.Second,
			figures: []figure{median, p99, plainRoundTrip, partitionRate, cpuPerGB, plainDownload,
				compilers},
		})
	}
	rows[0].goals = []goal{below(median, 72), below(p99, 85), atLeast(partitionRate, 45)}
	return rows
}

// measureDistant measures the latency with light producers, the rate with busy ones, and the link.
func measureDistant(ctx context.Context, t *trial) ([]result, error) {
	links := t.cluster.links
	links.roundTrip.Store(int64(t.row.roundTrip))
	light := *t.row
	light.Kind, light.Size, light.Connections = lightKind, kib, 20
	light.For *= 2 // for a p99 of more than a thousand writes
	if err := t.createTopic(ctx, t.row); err != nil {
		return nil, err
	}
	latency, err := t.load(ctx, &light)
	if err != nil {
		return nil, err
	}
	results, err := t.load(ctx, t.row)
	if err != nil {
		return nil, err
	}
	roundTrip, rate, err := links.measurePlain(t.row.For / 3)
	if err != nil {
		return nil, err
	}
	r := &results[0]
	r.MedianMs, r.P99Ms = latency[0].MedianMs, latency[0].P99Ms
	r.CompilerShare = max(r.CompilerShare, latency[0].CompilerShare)
	r.RoundTripMs, r.DownloadMBPerSecond = ms(roundTrip), rate
	return results, t.cluster.deleteTopic(ctx)
}

// lightWrites has each connection wait for its response, and then pause for a random time. Without
// the pauses the producers would fall into step with the followers' fetches.
func lightWrites(j job) result {
	const longestPause, unmeasured = 50 * time.Millisecond, 3
	frame, perBatch := produceFrame(j.Row)
	took := make([][]time.Duration, j.Row.Connections)
	var started, ended sync.WaitGroup
	started.Add(len(took))
	begin := sync.OnceValue(func() *meter {
		started.Wait()
		return j.startMeter()
	})
	for i := range took {
		c := j.connect(0)
		defer c.Close()
		responses, random := bufio.NewReader(c), rand.New(rand.NewPCG(1, uint64(i)))
		write := func() time.Duration {
			time.Sleep(time.Duration(random.Int64N(int64(longestPause))))
			began := time.Now()
			if _, err := c.Write(frame); err != nil {
				log.Fatal(err)
			}
			checkProduced(readAnswer(responses))
			return time.Since(began)
		}
		ended.Go(func() {
			for range unmeasured { // the followers begin to fetch the new topic
				write()
			}
			started.Done()
			for m := begin(); len(took[i]) == 0 || !m.late.Load(); {
				took[i] = append(took[i], write())
			}
		})
	}
	ended.Wait()
	all := slices.Concat(took...)
	r := begin().result(int64(len(all))*perBatch, int64(len(all)))
	r.summarize(all)
	return r
}
