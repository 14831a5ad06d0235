package tier

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/testbroker"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/quota"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	metadataTopic = "__remote_log_metadata"
	interval      = time.Second // of tasks and of retention checks
	timeout       = 2 * time.Second
	batchSize     = 256
	segmentSize   = 10 * batchSize
	cacheBytes    = 32 * 2 * batchSize // so a block has two batches
)

var (
	tiered              = event.Partition{Topic: "t"}
	topicID, metadataID = [16]byte{1}, [16]byte{2}
)

// rig is a Manager on the leader of the tiered topic t and of the metadata topic. A segment has ten
// batches of one record, and local retention keeps only the active segment.
type rig struct {
	*testbroker.Broker
	m      *Manager
	bucket *simstore.Bucket
	cfg    Config

	coordinates bool // replica.coordination.enable
	logConfig   storage.LogConfig
	topic       TopicConfig
	dynamic     Dynamic
	metadataErr error // of all requests for the metadata topic
	writeErr    error // of its produce requests
	segments    int   // see Needs.SetSegments
	batches     []record.Batch
}

func newRig(t testbroker.T, changes ...func(*rig)) *rig {
	r := &rig{Broker: testbroker.New(t), logConfig: storage.DefaultLogConfig()}
	r.bucket = simstore.New(r.World, 1, simstore.Options{MaxLatency: 2 * time.Millisecond})
	r.Env.Store, r.Env.Memory.RemoteReads = r.bucket.Client(r.Loop), cacheBytes
	c := &r.logConfig
	c.Tiered, c.SegmentBytes, c.IndexIntervalBytes, c.RetentionMs = true, segmentSize, 1, -1
	c.LocalRetentionBytes, c.LocalRetentionMs = 1, -1
	r.dynamic = Dynamic{
		Copiers: 1, Expirers: 1, Readers: 4, IndexCacheBytes: 1 << 20,
		CopyBytesPerSecond: math.MaxInt64, FetchBytesPerSecond: math.MaxInt64,
		ListOffsetsTimeout: 5 * time.Second, ResumeTimeout: 30 * time.Second,
	}
	window := quota.Window{Samples: 2, Length: time.Second}
	r.cfg = Config{
		NodeID: 1, ClusterID: "c", Layout: remotelog.LocalLayout(), TaskInterval: interval,
		RequestTimeout: timeout, CopyWindow: window, FetchWindow: window, MaxPendingReads: 10,
		HeartbeatInterval: 5 * interval, SessionTimeout: 20 * interval,
		CustomMetadataSize: 128, Dynamic: func() Dynamic { return r.dynamic },
		Topic: func(name string) TopicConfig { return map[string]TopicConfig{"t": r.topic}[name] },
	}
	for _, change := range changes {
		change(r)
	}
	r.Image.SetOffset(100, 1)
	r.start()
	r.CreateTopic("t", topicID, 1)
	r.Run(interval)
	return r
}

func hasSparseIndexes(r *rig)   { r.logConfig.IndexIntervalBytes = 1500 }
func keepsLocalSegments(r *rig) { r.logConfig.LocalRetentionBytes = -1 }

func (r *rig) start() {
	cfg := replica.DefaultConfig(1)
	cfg.RetentionCheckInterval, cfg.InitialTaskDelay = interval, 0
	cfg.Coordination = r.coordinates
	cfg.TransactionVerification = func() bool { return false }
	cfg.LogConfig = func(p event.Partition) storage.LogConfig {
		if p.Topic == metadataTopic {
			return storage.DefaultLogConfig()
		}
		return r.logConfig
	}
	r.Open(cfg)
	r.m = New(r.Env, r.cfg, Needs{
		Image: func() *metadata.Image { return r.Image }, Replicas: r.Replicas, Send: r.serve,
		Heartbeats:  func() int64 { return 7 },
		SetSegments: func(n int) { r.segments = n }, MetadataTopic: metadataTopic,
		Create: func() {
			if r.metadataErr != nil || r.Image.Topic(metadataTopic) != nil {
				return
			}
			r.Must(r.Image.Apply(&metadata.TopicRecord{Name: metadataTopic, TopicID: metadataID}))
			r.Must(r.Image.Apply(&metadata.PartitionRecord{
				TopicID: metadataID, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1,
			}))
			r.Replicas.Apply(r.Image.Clone(), nil)
		},
	})
}

// restart kills the broker, takes directories from its disk, and elects it again.
func (r *rig) restart(lost ...string) { r.restartUnder(1, lost...) }

func (r *rig) restartUnder(leader int32, lost ...string) {
	r.Loop.Kill()
	r.Disk.Kill()
	for _, dir := range lost {
		r.Disk.Lose(dir)
	}
	if r.start(); r.Image.TopicByID(topicID) != nil {
		r.Elect(topicID, leader)
	}
	r.Elect(metadataID, 1)
}

// reconfigure applies the rig's settings, and lets the tasks run.
func (r *rig) reconfigure() {
	d := &metadata.Delta{Configs: []metadata.ResourceKey{
		{Type: metadata.ResourceBroker}, {Type: metadata.ResourceTopic, Name: "t"},
	}}
	r.Replicas.Apply(r.Image.Clone(), d)
	r.m.Apply(r.Image, d)
	r.settle()
}

func (r *rig) settle() { r.Run(3 * interval) }

// serve answers the requests for the metadata topic, as core/api does.
func (r *rig) serve(_ int32, request kmsg.Request, done func(kmsg.Response, error)) {
	id := event.Partition{Topic: metadataTopic}
	respond := func(resp kmsg.Response, err error) { r.Loop.After(0, func() { done(resp, err) }) }
	if r.metadataErr != nil {
		respond(nil, r.metadataErr)
		return
	}
	switch req := request.(type) {
	case *kmsg.ProduceRequest:
		finish := func(results []replica.ProduceResult) {
			parts := []kmsg.ProduceResponseTopicPartition{{ErrorCode: wire.Code(results[0].Err)}}
			respond(&kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Partitions: parts}}}, nil)
		}
		if r.writeErr != nil {
			finish([]replica.ProduceResult{{Err: r.writeErr}})
			return
		}
		entries := []replica.ProduceEntry{{Partition: id, Batch: req.Topics[0].Partitions[0].Records}}
		r.Replicas.Produce(req.Acks, time.Second, entries, nil, finish)
	case *kmsg.ListOffsetsRequest:
		p := req.Topics[0].Partitions[0]
		q := replica.ListOffsetQuery{
			Timestamp: p.Timestamp, CurrentLeaderEpoch: p.CurrentLeaderEpoch, ReplicaID: req.ReplicaID,
		}
		r.Replicas.ListOffset(id, q, func(got replica.ListOffsetResult) {
			parts := []kmsg.ListOffsetsResponseTopicPartition{{
				ErrorCode: wire.Code(got.Err), Offset: got.Offset,
			}}
			topics := []kmsg.ListOffsetsResponseTopic{{Partitions: parts}}
			respond(&kmsg.ListOffsetsResponse{Topics: topics}, nil)
		})
	case *kmsg.FetchRequest:
		p := req.Topics[0].Partitions[0]
		e := replica.NewFetchEntry(id, p.FetchOffset, int(p.PartitionMaxBytes))
		e.CurrentLeaderEpoch, e.LastFetchedEpoch = p.CurrentLeaderEpoch, p.LastFetchedEpoch
		params := replica.FetchParams{
			ReplicaID: req.ReplicaID, MaxBytes: int(req.MaxBytes), Entries: []replica.FetchEntry{e},
		}
		r.Replicas.Fetch(params, func(got []wire.FetchPartition, release func()) {
			part := kmsg.NewFetchResponseTopicPartition()
			part.ErrorCode, part.DivergingEpoch.EndOffset = got[0].ErrorCode, got[0].DivergingEpoch.EndOffset
			slice := storage.Slice{Chunks: got[0].Records, Len: got[0].RecordsLen}
			slice.Gather(func(b []byte, err error) {
				part.RecordBatches = slices.Clone(b)
				release()
				parts := []kmsg.FetchResponseTopicPartition{part}
				respond(&kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: parts}}}, err)
			})
		})
	}
}

func (r *rig) partition() *partition { return r.m.partitions[0] }
func (r *rig) log() *storage.Log     { return r.Replicas.Partition(tiered).Log() }
func (r *rig) meter() TopicMeter     { return r.m.Measure().Topics[0] }

func (r *rig) append(b record.Batch) {
	r.ProduceBatch(tiered, b)
	r.batches = append(r.batches, b) // the log has set its offset and epoch
	r.Run(time.Millisecond)          // so each record has its own timestamp
}

func (r *rig) batch(o record.BatchOptions, size int) record.Batch {
	b := record.NewBuilder(nil, o)
	b.Append(r.Loop.UnixMilli(), nil, bytes.Repeat([]byte("v"), size-record.HeaderSize-9))
	return b.Build()
}

func (r *rig) produce(batches int) {
	for range batches {
		r.append(r.batch(record.BatchOptions{ProducerID: record.NoProducerID}, batchSize))
	}
}

// filled has so many segments only in the store, and one record on disk.
func filled(t testbroker.T, segments int, changes ...func(*rig)) *rig {
	t.Helper()
	r := newRig(t, changes...)
	r.produce(10*segments + 1)
	r.Until("the segments are remote", func() bool {
		return r.log().LocalStartOffset() == int64(10*segments)
	})
	r.settle()
	return r
}

// logKeys returns the keys of the log objects, by offset.
func (r *rig) logKeys() []string {
	return slices.DeleteFunc(r.bucket.Keys(""), func(k string) bool {
		return !strings.HasSuffix(k, ".log")
	})
}

// keys returns all keys but those of claims.
func (r *rig) keys() []string {
	return slices.DeleteFunc(r.bucket.Keys(""), func(k string) bool {
		return strings.Contains(k, ".claims/")
	})
}

func (r *rig) markerKey() string { return r.cfg.Layout.MarkerKey("c") }

// expect compares the log's two starts and the first offsets of the store's segments.
func (r *rig) expect(logStart, localStart int64, stored ...int64) {
	r.Helper()
	var starts []int64
	for _, key := range r.logKeys() {
		start, _, _ := r.cfg.Layout.ParseKey(key)
		starts = append(starts, start)
	}
	const format = "log start %d, local start %d, stored %v"
	got := fmt.Sprintf(format, r.log().LogStartOffset(), r.log().LocalStartOffset(), starts)
	if want := fmt.Sprintf(format, logStart, localStart, stored); got != want {
		r.Fatalf("%s; want %s", got, want)
	}
}

// expectEvents compares how often a kind of event was emitted, and the note of the last one.
func (r *rig) expectEvents(kind event.Kind, count int, note string) {
	r.Helper()
	var notes []string
	for _, e := range r.Events {
		if e.Kind == kind {
			notes = append(notes, e.Note)
		}
	}
	if len(notes) != count || count > 0 && !strings.Contains(notes[count-1], note) {
		r.Fatalf("%v: %q; want %d, the last with %q", kind, notes, count, note)
	}
}

func from(offset int64) storage.ReadRequest {
	return storage.ReadRequest{
		Offset: offset, MaxBytes: batchSize, UpTo: math.MaxInt64, MinOneBatch: true,
	}
}

// read repeats a remote read for as long as it is pending.
func (r *rig) read(
	q storage.ReadRequest,
) (content []byte, aborted []storage.AbortedTxn, err error) {
	r.Helper()
	r.Until("the read ends", func() bool {
		var got replica.RemoteRecords
		got, err = r.partition().Read(q, true)
		for _, c := range got.Chunks {
			content = append(content, c.Bytes...)
		}
		aborted = got.Aborted
		got.Release()
		return err != storage.ErrPending
	})
	return content, aborted, err
}

// expectRead reads the remote offsets [first, end) one by one.
func (r *rig) expectRead(first, end int64) {
	r.Helper()
	for o := first; o < end; o++ {
		q := from(o)
		q.MaxBytes = 1
		if got, _, err := r.read(q); err != nil || !bytes.Equal(got, r.batches[o]) {
			r.Fatalf("offset %d: %d bytes, %v", o, len(got), err)
		}
	}
}

func (r *rig) deleteRecords(upTo int64) {
	r.Replicas.DeleteRecords(tiered, upTo, time.Second, func(d replica.DeleteRecordsResult) {
		r.Must(d.Err)
	})
}
