package main

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	tieredSegmentBytes = 1 << 20 // Kafka's minimum
	tieredValueBytes   = 10_000  // about 100 records a segment
)

// Special timestamps of ListOffsets.
const (
	latestOffset        = -1
	earliestOffset      = -2
	maxTimestampOffset  = -3
	earliestLocalOffset = -4
	latestTieredOffset  = -5
	pendingUploadOffset = -6
)

// tieredSettings turn on tiered storage in a directory, for Kafka and for lockstepd.
func tieredSettings(store string) []string {
	return []string{
		"remote.log.storage.system.enable=true",
		"remote.log.storage.manager.class.name=" +
			"org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
		"rsm.config.dir=" + store,
		"remote.log.metadata.manager.listener.name=PLAINTEXT",
		"rlmm.config.remote.log.metadata.topic.num.partitions=5",
		"rlmm.config.remote.log.metadata.topic.replication.factor=1",
		"rlmm.config.remote.log.metadata.topic.min.isr=1",
		"remote.log.manager.task.interval.ms=200",
		"log.retention.check.interval.ms=200",
		"log.initial.task.delay.ms=200",
		"offsets.topic.num.partitions=1",
		"transaction.state.log.num.partitions=1",
	}
}

// tieredTopic is a topic of one partition that keeps only its active segment on disk, and the
// records that a test has written to it.
type tieredTopic struct {
	name    string
	store   string
	data    string // the leader's log directory
	records []*kgo.Record
	aborted map[int64]bool // by offset
	start   int64          // the log start offset that the test expects
}

func newTieredTopic(e *env, store, data string) *tieredTopic {
	return &tieredTopic{name: e.name("tiered"), store: store, data: data, aborted: map[int64]bool{}}
}

func (t *tieredTopic) create(ctx context.Context, e *env) error {
	_, err := e.topicNamed(ctx, t.name, 1, map[string]*string{
		"remote.storage.enable": new("true"),
		"segment.bytes":         new(strconv.Itoa(tieredSegmentBytes)),
		"local.retention.bytes": new("1"),
		"file.delete.delay.ms":  new("0"),
	})
	return err
}

// write adds about four segments. The first producer has no later record. Each aborted transaction
// is longer than a segment, so its marker is in another segment than its first record. The last
// marker stays on disk.
func (t *tieredTopic) write(ctx context.Context, e *env) error {
	if err := t.writePlain(ctx, e); err != nil {
		return err
	}
	client, err := e.franz(uncompressed(), kgo.TransactionalID(t.name))
	if err != nil {
		return err
	}
	defer client.Close()
	for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
		if err := t.transact(ctx, client, end, 110); err != nil {
			return err
		}
	}
	// A committed record after the marker ends the reads with read_committed.
	if err := t.transact(ctx, client, kgo.TryCommit, 1); err != nil {
		return err
	}
	return t.awaitMarker(ctx, e)
}

// writePlain adds more than a segment of records from a new idempotent producer.
func (t *tieredTopic) writePlain(ctx context.Context, e *env) error {
	client, err := e.franz(uncompressed())
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = t.produce(ctx, client, 110)
	return err
}

func uncompressed() kgo.Opt { return kgo.ProducerBatchCompression(kgo.NoCompression()) }

// writeWithoutCopies delays copies by a day, and writes.
func (t *tieredTopic) writeWithoutCopies(ctx context.Context, e *env) error {
	if err := t.alter(ctx, e, "remote.copy.lag.ms=86400000", "local.retention.bytes=-2"); err != nil {
		return err
	}
	return t.write(ctx, e)
}

func (t *tieredTopic) transact(
	ctx context.Context, c *kgo.Client, end kgo.TransactionEndTry, n int,
) error {
	if err := c.BeginTransaction(); err != nil {
		return err
	}
	records, err := t.produce(ctx, c, n)
	if err != nil {
		return err
	}
	for _, r := range records {
		t.aborted[r.Offset] = end == kgo.TryAbort
	}
	return c.EndTransaction(ctx, end)
}

// produce writes n records in batches of at most five.
func (t *tieredTopic) produce(ctx context.Context, c *kgo.Client, n int) ([]*kgo.Record, error) {
	records := make([]*kgo.Record, n)
	for i := range records {
		value := bytes.Repeat(fmt.Appendf(nil, "%9d ", len(t.records)+i), tieredValueBytes/10)
		records[i] = &kgo.Record{Topic: t.name, Value: value}
	}
	for batch := range slices.Chunk(records, 5) {
		if err := c.ProduceSync(ctx, batch...).FirstErr(); err != nil {
			return nil, err
		}
	}
	t.records = append(t.records, records...)
	return records, nil
}

func (t *tieredTopic) fill(ctx context.Context, e *env) error {
	if err := t.write(ctx, e); err != nil {
		return fmt.Errorf("writing: %w", err)
	}
	return t.awaitTiered(ctx, e)
}

// awaitTiered waits until the leader has copied and deleted all closed segments.
func (t *tieredTopic) awaitTiered(ctx context.Context, e *env) error {
	client, err := e.franz()
	if err != nil {
		return err
	}
	defer client.Close()
	var local []int64
	var first, tiered listedOffset
	err = await(ctx, func() (bool, error) {
		local = segmentsOf(t.localFiles())
		first, _ = t.listOffset(ctx, client, earliestLocalOffset)
		tiered, _ = t.listOffset(ctx, client, latestTieredOffset)
		return len(local) == 1 && first.offset == local[0] && tiered.offset == local[0]-1, nil
	})
	if err != nil {
		return fmt.Errorf("segments %v are on disk, the local log starts at %d, tiered up to %d: %w",
			local, first.offset, tiered.offset, err)
	}
	return nil
}

// awaitMarker waits for the last transaction's marker, which the coordinator writes after it has
// responded.
func (t *tieredTopic) awaitMarker(ctx context.Context, e *env) error {
	end := t.records[len(t.records)-1].Offset + 2
	return e.withAdmin(func(admin *kadm.Client) error {
		return await(ctx, func() (bool, error) {
			stable, err := admin.ListCommittedOffsets(ctx, t.name)
			return stable[t.name][0].Offset == end, err
		})
	})
}

// localFiles returns the paths of the leader's log files.
func (t *tieredTopic) localFiles() []string {
	paths, _ := filepath.Glob(filepath.Join(t.data, t.name+"-0", "*.log"))
	return paths
}

// objects returns the paths of the topic's files in the store, ordered by offset.
func (t *tieredTopic) objects() (paths []string) {
	filepath.WalkDir(t.store, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && strings.Contains(path, t.name+"-") {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func (t *tieredTopic) remoteSegments() []int64 { return segmentsOf(t.objects()) }

// segmentsOf returns the base offsets of the log files among the paths.
func segmentsOf(paths []string) (bases []int64) {
	for _, path := range paths {
		if filepath.Ext(path) == ".log" {
			bases = append(bases, baseOffset(path))
		}
	}
	return bases
}

// baseOffset reads the digits at the start of a file's name.
func baseOffset(path string) (offset int64) {
	fmt.Sscanf(filepath.Base(path), "%20d", &offset)
	return offset
}

// check reads the topic from its start with both isolation levels, and compares each record.
func (t *tieredTopic) check(ctx context.Context, e *env) error {
	want := slices.DeleteFunc(slices.Clone(t.records), func(r *kgo.Record) bool {
		return r.Offset < t.start
	})
	if err := t.expect(ctx, e, kgo.ReadUncommitted(), want); err != nil {
		return fmt.Errorf("read_uncommitted: %w", err)
	}
	want = slices.DeleteFunc(want, func(r *kgo.Record) bool { return t.aborted[r.Offset] })
	if err := t.expect(ctx, e, kgo.ReadCommitted(), want); err != nil {
		return fmt.Errorf("read_committed: %w", err)
	}
	return nil
}

func (t *tieredTopic) expect(
	ctx context.Context, e *env, level kgo.IsolationLevel, want []*kgo.Record,
) error {
	// A small limit makes fetches begin and end inside of segments and transactions.
	got, err := e.read(ctx, t.name, len(want),
		kgo.FetchIsolationLevel(level), kgo.FetchMaxPartitionBytes(300_000))
	if err != nil {
		return err
	}
	for i, w := range want {
		if g := got[i]; g.Offset != w.Offset || !bytes.Equal(g.Value, w.Value) {
			return fmt.Errorf("got %.10q at offset %d, want %.10q at %d",
				g.Value, g.Offset, w.Value, w.Offset)
		}
	}
	return nil
}

// listedOffset is a partition's part of a ListOffsets response.
type listedOffset struct {
	offset, timestamp int64
	epoch             int32
}

func (t *tieredTopic) listOffset(
	ctx context.Context, client *kgo.Client, timestamp int64,
) (listedOffset, error) {
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Timestamp = timestamp
	req := kmsg.NewPtrListOffsetsRequest()
	req.TimeoutMillis = 10_000
	req.Topics = []kmsg.ListOffsetsRequestTopic{
		{Topic: t.name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}},
	}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return listedOffset{offset: -1}, err
	}
	got := resp.Topics[0].Partitions[0]
	return listedOffset{got.Offset, got.Timestamp, got.LeaderEpoch}, kerr.ErrorForCode(got.ErrorCode)
}

// listOffsets returns the responses for all special timestamps and for times all over the log. It
// waits for a new leader to load the remote segments' metadata.
func (t *tieredTopic) listOffsets(ctx context.Context, e *env) (map[int64]listedOffset, error) {
	client, err := e.franz()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	timestamps := []int64{
		latestTieredOffset, pendingUploadOffset, earliestLocalOffset, maxTimestampOffset,
		earliestOffset, latestOffset, 0,
	}
	for i := 0; i < len(t.records); i += 37 {
		at := t.records[i].Timestamp.UnixMilli()
		timestamps = append(timestamps, at, at+1)
	}
	all := map[int64]listedOffset{}
	for _, timestamp := range timestamps {
		var last error
		err := await(ctx, func() (bool, error) {
			all[timestamp], last = t.listOffset(ctx, client, timestamp)
			return last == nil && all[timestamp].offset >= 0, nil
		})
		if err != nil {
			return nil, fmt.Errorf("ListOffsets %d: %+v, %v: %w", timestamp, all[timestamp], last, err)
		}
	}
	return all, nil
}

// agree compares the offsets with those of the previous server, and reads all records.
func (t *tieredTopic) agree(ctx context.Context, e *env, previous map[int64]listedOffset) error {
	listed, err := t.listOffsets(ctx, e)
	if err != nil {
		return err
	}
	for _, timestamp := range slices.Sorted(maps.Keys(previous)) {
		got, want := listed[timestamp], previous[timestamp]
		if timestamp == latestOffset {
			want.epoch = got.epoch // the current leader epoch
		}
		if got != want {
			return fmt.Errorf("ListOffsets %d returns %+v, the previous server returned %+v",
				timestamp, got, want)
		}
	}
	return t.check(ctx, e)
}

// alter changes the topic's configuration. Each setting is key=value.
func (t *tieredTopic) alter(ctx context.Context, e *env, settings ...string) error {
	var change []kadm.AlterConfig
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		change = append(change, kadm.AlterConfig{Name: key, Value: &value})
	}
	return e.withAdmin(func(admin *kadm.Client) error {
		resp, err := admin.AlterTopicConfigs(ctx, change, t.name)
		if err != nil {
			return err
		}
		return resp[0].Err
	})
}

func (e *env) withAdmin(use func(*kadm.Client) error) error {
	client, err := e.franz()
	if err != nil {
		return err
	}
	defer client.Close()
	return use(kadm.NewClient(client))
}
