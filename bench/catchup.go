package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// prepareCatchUp fills a tiered topic, and waits until only its active segment is on disk.
func prepareCatchUp(ctx context.Context, t *trial) error {
	const nothing = 1 // byte
	if err := t.fillNumbered(ctx, t.row.withTopic(keepingLocally(nothing)), t.row.Fill); err != nil {
		return err
	}
	tail, err := t.cluster.awaitTail(ctx, nothing)
	if err != nil {
		return err
	}
	t.filled = tail.start
	t.say(fmt.Sprintf("%d records are in the store alone", t.filled))
	if t.server.program == kafka {
		return t.exerciseRemoteReads(ctx)
	}
	return nil
}

// exerciseRemoteReads warms a JVM up with small fetches. A round has only a thousand requests, and
// the JIT compiler optimizes a method after several thousand calls.
func (t *trial) exerciseRemoteReads(ctx context.Context) error {
	r := *t.row
	r.FetchBytes, r.Bytes = 64*kib, r.Fill
	for began := time.Now(); time.Since(began) < t.runner.scaled(15*time.Second); {
		if _, err := t.job(&r).run(ctx); err != nil {
			return err
		}
	}
	return nil
}

// measureCatchUp has a consumer read all records that the broker no longer has on disk.
// lockstepd is restarted first, which empties its cache. Kafka caches only indexes, and keeps them.
func measureCatchUp(ctx context.Context, t *trial) ([]result, error) {
	c, n := t.cluster, t.cluster.nodes[0]
	if c.program == lockstepd {
		if err := t.restartTiered(ctx, n); err != nil {
			return nil, err
		}
	}
	segments, err := t.remoteOnly(ctx, n)
	if err != nil {
		return nil, err
	}
	r := *t.row
	r.Bytes = sizeOf(segments)
	results, err := t.load(ctx, &r)
	if err != nil {
		return nil, err
	}
	results[0].Segments = len(segments)
	if c.program == lockstepd && !c.noMetrics {
		err = n.checkServedFromStore(ctx, r.Bytes)
	}
	return results, err
}

var remoteFetchBytes = regexp.MustCompile(
	`(?m)^kafka_server_brokertopicmetrics_remotefetchbytes_total\{topic="` + topic + `"\} (\S+)$`)

// checkServedFromStore waits until the metrics count so many bytes since the node's start.
func (n *node) checkServedFromStore(ctx context.Context, bytes int64) error {
	return n.await(ctx, "to count its remote reads", func() error {
		var page strings.Builder
		if err := get(ctx, "http://"+n.HTTPAddr+"/metrics", &page); err != nil {
			return err
		}
		m := remoteFetchBytes.FindStringSubmatch(page.String())
		if m == nil {
			return fmt.Errorf("no metric matches %s", remoteFetchBytes)
		}
		if served, _ := strconv.ParseFloat(m[1], 64); served < float64(bytes) {
			return fmt.Errorf("it has served %.0f of %d bytes from the store", served, bytes)
		}
		return nil
	})
}

func (t *trial) restartTiered(ctx context.Context, n *node) error {
	if err := n.Stop(ctx); err != nil {
		return err
	}
	if _, err := t.restart(ctx, n); err != nil {
		return err
	}
	return t.cluster.awaitCopies(ctx) // the node has read __remote_log_metadata
}

// remoteOnly returns the remote segments. It checks that the node has none of their records on
// disk, and that their size is that of the records which the consumer reads.
func (t *trial) remoteOnly(ctx context.Context, n *node) ([]object, error) {
	local, err := n.localLog()
	if err != nil {
		return nil, err
	}
	if local.start != t.filled {
		return nil, fmt.Errorf("the local log begins at offset %d, not at %d", local.start, t.filled)
	}
	segments, err := t.cluster.remote.segments(ctx)
	if err != nil {
		return nil, err
	}
	const mostOverhead = 0.1 // headers of batches and records
	values, stored := t.filled*int64(t.row.Size), sizeOf(segments)
	if stored < values || float64(stored) > float64(values)*(1+mostOverhead) {
		return nil, fmt.Errorf("the store has %d bytes for %d bytes of values", stored, values)
	}
	return segments, nil
}

// measureDownloads measures a catch-up read from S3, and a plain download of the same objects.
func measureDownloads(ctx context.Context, t *trial) (results []result, err error) {
	var rate float64
	err = t.inTurns(func() (err error) {
		results, err = measureCatchUp(ctx, t)
		return err
	}, func() (err error) {
		if err = t.settle(ctx); err == nil {
			rate, err = t.cluster.remote.(*bucket).downloadRate(ctx)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	results[0].DownloadMBPerSecond = rate
	return results, nil
}

// measureRelay has the consumer read the same objects through a bare broker.
func measureRelay(ctx context.Context, t *trial) ([]result, error) {
	segments, err := t.cluster.remote.segments(ctx)
	if err != nil {
		return nil, err
	}
	r := *t.row
	r.Bytes, r.Segment = sizeOf(segments), 0
	for _, o := range segments {
		location, err := t.cluster.remote.locate(ctx, o)
		if err != nil {
			return nil, err
		}
		r.objects = append(r.objects, location)
	}
	return t.onBare(ctx, func(bare *trial) ([]result, error) { return bare.onNewTopic(ctx, &r) })
}

// inTurns runs the two measurements of a round. The next round runs them in the other order.
func (t *trial) inTurns(first, second func() error) error {
	if t.reversed {
		first, second = second, first
	}
	t.reversed = !t.reversed
	if err := first(); err != nil {
		return err
	}
	return second()
}
