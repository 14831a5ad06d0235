package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// trial is one row on one server. It lasts for all rounds.
type trial struct {
	row      *row
	server   server
	cluster  *cluster
	runner   *runner
	filled   int64 // records or batches that the topic has for reading
	failed   bool
	warming  bool
	reversed bool // the next round runs its two measurements in reverse order
}

// measureWrites runs the row's load on an empty topic.
func measureWrites(ctx context.Context, t *trial) ([]result, error) {
	return t.onNewTopic(ctx, t.row)
}

func (t *trial) onNewTopic(ctx context.Context, r *row) ([]result, error) {
	if err := t.createTopic(ctx, r); err != nil {
		return nil, err
	}
	results, err := t.load(ctx, r)
	if err != nil {
		return nil, err
	}
	return results, t.cluster.deleteTopic(ctx)
}

// createTopic shows progress for a topic that takes long.
func (t *trial) createTopic(ctx context.Context, r *row) error {
	err := t.cluster.createTopic(ctx, r)
	if err == nil && r.Partitions > len(t.cluster.nodes) {
		t.say(fmt.Sprintf("created %d partitions", r.Partitions))
	}
	return err
}

// measureMixed has the load warm the cluster up, for longer if that is a JVM.
func measureMixed(ctx context.Context, t *trial) ([]result, error) {
	r := *t.row
	if t.server.program != kafka {
		r.WarmUp /= 3
	}
	// The clean-up deletes the last round's topic. That takes long, and the results come first.
	err := t.cluster.deleteTopic(ctx)
	if err == nil {
		err = t.createTopic(ctx, &r)
	}
	if err != nil {
		return nil, err
	}
	return t.load(ctx, &r)
}

// measureReads runs the row's load on a topic that it has just filled. lockstepd would check the
// records of an earlier round if another server's turn took long.
func measureReads(ctx context.Context, t *trial) ([]result, error) {
	if err := t.cluster.deleteTopic(ctx); err != nil {
		return nil, err
	}
	if err := t.fill(ctx); err != nil {
		return nil, err
	}
	return t.load(ctx, t.row)
}

func (t *trial) fill(ctx context.Context) error {
	r := *t.row
	r.Kind, r.Acks, r.Window, r.Bytes, r.For = rawKind, 1, 16, r.Fill, time.Hour
	if t.row.Kind == shareKind {
		r.Kind = franzKind
	}
	if err := t.cluster.createTopic(ctx, &r); err != nil {
		return err
	}
	results, err := t.job(&r).run(ctx)
	if err == nil {
		t.filled = results[0].Count
	}
	return err
}

func (t *trial) job(r *row) job {
	c := t.cluster
	j := job{Row: *r, PIDs: c.pids(), Ceiling: c.program == ceilingProgram, Dir: c.dir, Filled: t.filled}
	j.WarmUpLimit, j.namespace = t.warmUpLimit(), t.runner.loadNamespace
	j.Bare = c.program == bareProgram
	if c.remote != nil {
		j.Store = c.remote.pids()
	}
	for _, n := range c.nodes {
		if r.TLS {
			j.Addrs = append(j.Addrs, n.SecondAddr)
		} else {
			j.Addrs = append(j.Addrs, n.Addr)
		}
	}
	return j
}

// load runs a load under the conditions that all servers get.
func (t *trial) load(ctx context.Context, r *row) ([]result, error) {
	c := t.cluster
	stop, err := t.prepareMachine(ctx, r.written())
	if err != nil {
		return nil, err
	}
	defer stop()
	if c.scraped {
		defer c.scrape(ctx)()
	}
	before, err := c.loopBusy(ctx)
	if err != nil {
		return nil, err
	}
	results, err := t.job(r).run(ctx)
	if err != nil {
		return nil, err
	}
	after, err := c.loopBusy(ctx)
	if len(results) == 1 {
		results[0].LoopBusyShare = (after - before) / results[0].Seconds
		results[0].LoopMicroseconds = (after - before) * 1e6 / float64(results[0].Count)
		results[0].Segments = c.segments()
	}
	return results, err
}

// prepareMachine readies the machine for a load that adds so many bytes to the page cache.
func (t *trial) prepareMachine(ctx context.Context, bytes int64) (stop func(), err error) {
	if t.warming {
		return func() {}, nil
	}
	if err := t.settle(ctx); err != nil {
		return nil, err
	}
	return supplyPages(ctx, bytes)
}

// settle waits until the file system has committed earlier deletions and no server uses the CPU.
func (t *trial) settle(ctx context.Context) error {
	file, err := os.Create(filepath.Join(t.runner.dir, "commit"))
	if err != nil {
		return err
	}
	defer file.Close()
	if err := file.Sync(); err != nil {
		return err
	}
	const watch, limit = 50 * time.Millisecond, 2 * time.Second
	pids := t.runner.pids()
	for began := time.Now(); time.Since(began) < t.runner.scaled(limit); {
		before, _ := cpuOf(pids...) // a server that has exited fails its next load
		sleep(ctx, watch)
		if after, _ := cpuOf(pids...); after-before <= clockTick {
			break
		}
	}
	return nil
}

// scrape reads the metrics of each node every second, as Prometheus does, until stop is called.
func (c *cluster) scrape(ctx context.Context) (stop context.CancelFunc) {
	ctx, stop = context.WithCancel(ctx)
	for _, n := range c.nodes {
		go func() {
			for ; ctx.Err() == nil; sleep(ctx, time.Second) {
				err := get(ctx, "http://"+n.HTTPAddr+"/metrics", io.Discard)
				if err != nil && ctx.Err() == nil {
					fmt.Fprintln(os.Stderr, "bench: metrics:", err)
				}
			}
		}()
	}
	return stop
}

func get(ctx context.Context, url string, body io.Writer) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s", resp.Status)
	}
	_, err = io.Copy(body, resp.Body)
	return err
}
