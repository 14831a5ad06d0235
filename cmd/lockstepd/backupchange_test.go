package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// churn has topics come and go, and the values of a compacted one superseded all the time, until stop.
type churn struct {
	mu    sync.Mutex
	acked map[string]int // the latest value of each key
}

func (c *churn) run(ctx context.Context, t *testing.T, seeds []string) {
	client := newClient(t, seeds, kgo.ProducerLinger(0))
	admin := kadm.NewClient(client)
	for n := 0; ctx.Err() == nil; n++ {
		var batch []*kgo.Record
		for key := range 20 {
			batch = append(batch, &kgo.Record{Topic: "compacted", Key: []byte(strconv.Itoa(key)), Value: []byte(strconv.Itoa(n))})
		}
		if err := client.ProduceSync(deadline(t), batch...).FirstErr(); err != nil {
			t.Error(err)
			return
		}
		c.mu.Lock()
		for key := range 20 {
			c.acked[strconv.Itoa(key)] = n
		}
		c.mu.Unlock()
		if n%10 == 0 {
			name := fmt.Sprint("passing-", n/10%3)
			if _, err := admin.CreateTopic(deadline(t), 2, 1, nil, name); err != nil {
				_, err = admin.DeleteTopic(deadline(t), name)
				if err != nil {
					t.Error(err)
				}
			}
		}
	}
}

func TestBackupHoldsWhileTopicsComeAndGoAndLogsAreCompacted(t *testing.T) {
	t.Parallel()
	p := single(t, "--set", "log.cleaner.backoff.ms=20", "--set", "log.initial.task.delay.ms=1", "--set", "log.retention.check.interval.ms=50")
	seeds := []string{p.addr()}
	admin := kadm.NewClient(newClient(t, seeds))
	small, compact, little, no := "2000", "compact", "0.01", "0"
	configs := map[string]*string{"cleanup.policy": &compact, "segment.bytes": &small, "min.cleanable.dirty.ratio": &little, "delete.retention.ms": &no}
	if _, err := admin.CreateTopic(deadline(t), 2, 1, configs, "compacted"); err != nil {
		t.Fatal(err)
	}
	few := "20000"
	if _, err := admin.CreateTopic(deadline(t), 1, 1, map[string]*string{"segment.bytes": &small, "retention.bytes": &few}, topic); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c := &churn{acked: map[string]int{}}
	var running sync.WaitGroup
	running.Go(func() { c.run(ctx, t, seeds) })
	running.Go(func() { // records that retention soon deletes
		client := newClient(t, seeds, kgo.DefaultProduceTopic(topic), kgo.ProducerLinger(0))
		for n := 0; ctx.Err() == nil; n++ {
			if err := client.ProduceSync(deadline(t), &kgo.Record{Value: fmt.Appendf(nil, "%0100d", n)}).FirstErr(); err != nil {
				t.Error(err)
			}
		}
	})
	eventually(t, "there is something to compact, and retention has begun", func() bool {
		starts, _ := admin.ListStartOffsets(deadline(t), topic)
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.acked["0"] >= 50 && starts[topic][0].Offset > 0
	})
	var dirs []string
	var before []map[string]int
	for range 8 {
		c.mu.Lock()
		before = append(before, maps.Clone(c.acked))
		c.mu.Unlock()
		dirs = append(dirs, backUp(t, seeds))
	}
	cancel()
	running.Wait()
	for i, dir := range dirs {
		q := restoredAlone(t, dir)
		latest := map[string]int{}
		for _, r := range readUpTo(t, []string{q.addr()}, "compacted") {
			latest[string(r.Key)], _ = strconv.Atoi(string(r.Value))
		}
		for key, n := range before[i] {
			if latest[key] < n {
				t.Errorf("backup %d: key %s has %d, and %d was acknowledged before", i, key, latest[key], n)
			}
		}
		last := int64(-1)
		for _, r := range readUpTo(t, []string{q.addr()}, topic) {
			if n, _ := strconv.ParseInt(string(r.Value), 10, 64); n != r.Offset || last >= 0 && r.Offset != last+1 {
				t.Fatalf("backup %d: offset %d after %d has %d", i, r.Offset, last, n)
			}
			last = r.Offset
		}
		if last < 0 {
			t.Errorf("backup %d has no records of %s", i, topic)
		}
		q.kill()
	}
}

// readUpTo reads a topic to its end, whatever is missing in between.
func readUpTo(t *testing.T, seeds []string, name string) (all []*kgo.Record) {
	t.Helper()
	client := newClient(t, seeds, kgo.ConsumeTopics(name), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.KeepControlRecords())
	ends, err := kadm.NewClient(client).ListEndOffsets(deadline(t), name)
	if err != nil || ends.Error() != nil {
		t.Fatal(err, ends.Error())
	}
	left := map[int32]int64{}
	ends.Each(func(o kadm.ListedOffset) {
		if o.Offset > 0 {
			left[o.Partition] = o.Offset
		}
	})
	for len(left) > 0 {
		fetched := client.PollFetches(deadline(t))
		if err := fetched.Err(); err != nil {
			t.Fatalf("%s: %v, short of %v", name, err, left)
		}
		fetched.EachRecord(func(r *kgo.Record) {
			all = append(all, r)
			if r.Offset+1 >= left[r.Partition] {
				delete(left, r.Partition)
			}
		})
	}
	return all
}

func producerID(t *testing.T, seeds []string) int64 {
	t.Helper()
	resp, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(deadline(t), newClient(t, seeds))
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		t.Fatal(err)
	}
	return resp.ProducerID
}

// A producer may have got its id and not have written yet. Another one with the same id would have its records taken for repetitions.
func TestRestoredClusterGivesNoProducerIDOutTwice(t *testing.T) {
	t.Parallel()
	p := single(t)
	old := producerID(t, []string{p.addr()})
	q := restoredAlone(t, backUp(t, []string{p.addr()}))
	if id := producerID(t, []string{q.addr()}); id <= old {
		t.Errorf("producer id %d after %d", id, old)
	}
}

// awaitFirstSegment polls often, so that the backup b is still copying when it returns.
func awaitFirstSegment(b *proc, dir string) {
	b.t.Helper()
	mustSucceed(b.t, harness.Poll(deadline(b.t), "the backup's first segment", func() error {
		names, _ := filepath.Glob(filepath.Join(dir, topic+"-*", "*.log"))
		if len(names) == 0 && b.running() {
			return os.ErrNotExist
		}
		return nil
	}))
}

func TestInterruptedBackupBeginsAnew(t *testing.T) {
	t.Parallel()
	p := single(t)
	client := newClient(t, []string{p.addr()}, kgo.ProducerBatchCompression(kgo.NoCompression()))
	createTopic(t, client, 4, 1, "1")
	value := make([]byte, 500_000)
	const records = 400
	for i := range records {
		client.Produce(deadline(t), &kgo.Record{Topic: topic, Partition: int32(i % 4), Value: value}, nil)
	}
	if err := client.Flush(deadline(t)); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir() + "/backup"
	args := []string{"backup", "--bootstrap-server", p.addr(), "--out", dir}
	for _, s := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		b := newProc(t, "backup", args...)
		b.start()
		awaitFirstSegment(b, dir)
		b.signal(s)
		if code := b.awaitExit(); code == exitOK {
			t.Skip("the backup was quicker than its end")
		}
		if s == syscall.SIGTERM && !strings.Contains(b.logged(), "interrupted") {
			t.Errorf("the backup ends with: %s", b.logged())
		}
		if code, out := runCommand(t, t.TempDir(), "restore", dir); code != exitFailed || !strings.Contains(out, "was not finished") && !strings.Contains(out, "is not a backup") {
			t.Errorf("a part of a backup is restored: %d, %s", code, out)
		}
	}
	mustRun(t, ".", args...)
	q := restoredAlone(t, dir)
	if n := len(readUpTo(t, []string{q.addr()}, topic)); n != records {
		t.Errorf("%d of %d records are there", n, records)
	}
}

func TestBackupGoesOnWhenABrokerDies(t *testing.T) {
	t.Parallel()
	const records = 120
	nodes := newCluster(t, 3, quickElections+"offsets.topic.num.partitions=5\n")
	client := newClient(t, addrs(nodes), kgo.ProducerBatchCompression(kgo.NoCompression()))
	createTopic(t, client, 12, 3, "2")
	for i := range records {
		client.Produce(deadline(t), &kgo.Record{Topic: topic, Partition: int32(i % 12), Value: make([]byte, 500_000)}, nil)
	}
	if err := client.Flush(deadline(t)); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir() + "/backup"
	b := newProc(t, "backup", "backup", "--bootstrap-server", strings.Join(addrs(nodes), ","), "--out", dir)
	b.start()
	awaitFirstSegment(b, dir)
	nodes[2].kill()
	if code := b.awaitExit(); code != exitOK {
		t.Fatalf("exit code %d: %s", code, b.logged())
	}
	again := addrs(restored(t, nodes, dir)) // all three
	if n := len(readUpTo(t, again, topic)); n != records {
		t.Errorf("%d of %d records are there", n, records)
	}
}
