package tier

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/twmb/franz-go/pkg/kerr"
	"pgregory.net/rapid"
)

// unevenLog has 60 remote batches or more, of which some are larger than a block.
func unevenLog(t *testing.T, changes ...func(*rig)) *rig {
	r := newRig(t, changes...)
	for i := range 80 {
		size := []int{150, 256, 1400, 150, 400, 512, 200}[i%7]
		r.append(r.batch(record.BatchOptions{ProducerID: record.NoProducerID}, size))
	}
	r.Until("the segments are remote", func() bool { return r.log().LocalStartOffset() >= 70 })
	r.settle()
	return r
}

func TestRemoteReadReturnsTheLogsBatchesWithinItsLimits(t *testing.T) {
	rigs := []*rig{unevenLog(t), unevenLog(t, hasSparseIndexes)}
	rapid.Check(t, func(t *rapid.T) {
		r := rigs[rapid.IntRange(0, 1).Draw(t, "sparse")]
		q := storage.ReadRequest{
			Offset: rapid.Int64Range(0, 59).Draw(t, "offset"), MaxBytes: rapid.IntRange(1, 2000).Draw(t,
				"bytes"),
			MinOneBatch: rapid.Bool().Draw(t, "at least one"),
		}
		q.UpTo = q.Offset + rapid.Int64Range(0, 10).Draw(t, "records")
		var most []byte
		for _, b := range r.batches[q.Offset:q.UpTo] {
			if len(most)+len(b) > q.MaxBytes && (len(most) > 0 || !q.MinOneBatch) {
				break
			}
			most = append(most, b...)
		}
		got, _, err := r.read(q)
		if err != nil || !bytes.HasPrefix(most, got) || len(got) == 0 && len(most) > 0 {
			t.Fatalf("%d of at most %d bytes: %v", len(got), len(most), err)
		}
		if m := r.m.Measure(); m.CacheBytes > m.CacheLimit+cacheBytes/16 { // the tables of batches
			t.Fatalf("the cache has %d bytes", m.CacheBytes)
		}
	})
	for _, r := range slices.Repeat(rigs, 2) { // the second read follows an idle time
		r.expectRead(0, 60)
		if r.Run(dropAfter + 2*interval); r.m.Measure().CacheBytes != 0 || len(r.m.cache.segments) > 0 {
			t.Errorf("an idle cache keeps %d bytes", r.m.Measure().CacheBytes)
		}
	}
}

func TestReadOfCachedBlocksFillsItsLimitExactly(t *testing.T) {
	r := filled(t, 1)
	r.expectRead(0, 10)
	before := r.bucket.Stats().Gets
	q := from(1)
	q.MaxBytes = 6 * batchSize
	got, _, err := r.read(q)
	if want := slices.Concat(r.batches[1:7]...); err != nil || !bytes.Equal(got, want) ||
		r.bucket.Stats().Gets != before {
		t.Errorf("%d bytes, %v, after %d requests", len(got), err, r.bucket.Stats().Gets-before)
	}
}

func TestSequentialReaderWaitsOnlyForItsFirstBlockIfAReaderThreadIsIdle(t *testing.T) {
	for readers, want := range map[int]int{8: 0, 1: 14} {
		r := filled(t, 3, func(r *rig) { r.dynamic.Readers = readers })
		downloaded, waits := 0, 0
		r.bucket.ObserveDownloads(func(d simstore.Download) {
			if slices.Contains(r.logKeys(), d.Key) {
				downloaded++
			}
		})
		r.expectRead(0, 1)
		for o := int64(1); o < 30; o++ {
			r.Run(50 * time.Millisecond)
			got, err := r.partition().Read(from(o), false)
			if got.Release(); err != nil {
				waits++
			}
			r.expectRead(o, o+1)
		}
		if waits != want || downloaded != 15 {
			t.Errorf("%d readers: %d waits and %d downloads for 15 blocks", readers, waits, downloaded)
		}
	}
}

func TestLoadsAreBoundedByTheReadersAndTheQueue(t *testing.T) {
	r := filled(t, 4, func(r *rig) { r.dynamic.Readers, r.cfg.MaxPendingReads = 1, 2 })
	r.bucket.Inject(simstore.Fault{Kind: simstore.Hang, Ops: simstore.OpGet})
	for _, offset := range []int64{0, 1, 10, 11, 20, 30} {
		if _, err := r.partition().Read(from(offset), false); err != storage.ErrPending {
			t.Errorf("offset %d: %v", offset, err)
		}
		r.Run(time.Millisecond)
	}
	if m := r.m.Measure(); m.PendingReads != 2 || m.Topics[0].FetchRequests != 1 {
		t.Errorf("%+v", m)
	}
}

func TestWaitingFetchEndsWithItsLoad(t *testing.T) {
	r := filled(t, 1, func(r *rig) { r.dynamic.FetchWait = time.Minute })
	size := -1
	r.Replicas.Fetch(replica.FetchParams{
		ReplicaID: -1, MinBytes: 1, MaxBytes: batchSize,
		Entries: []replica.FetchEntry{replica.NewFetchEntry(tiered, 3, batchSize)},
	}, func(parts []wire.FetchPartition, release func()) { size = parts[0].RecordsLen; release() })
	if r.Run(50 * time.Millisecond); size != batchSize {
		t.Errorf("the response has %d bytes", size)
	}
}

func TestFetchQuotaDelaysReads(t *testing.T) {
	r := filled(t, 1, func(r *rig) { r.dynamic.FetchBytesPerSecond = batchSize / 4 })
	r.expectRead(0, 1)
	if _, err := r.partition().Read(from(0), false); err != storage.ErrPending {
		t.Errorf("a read above the quota: %v", err)
	}
	r.expectRead(1, 2)
}

func TestUnreadableObjectIsAnErrorUntilItIsRestoredAndIsReportedOnce(t *testing.T) {
	for name, harm := range map[string]func(r *rig, key string, content []byte){
		"missing":   func(r *rig, key string, _ []byte) { r.bucket.RemoveObject(key) },
		"truncated": func(r *rig, key string, b []byte) { r.bucket.SetObject(key, b[:len(b)-1]) },
		"zeroed":    func(r *rig, key string, b []byte) { r.bucket.SetObject(key, make([]byte, len(b))) },
	} {
		for _, suffix := range []string{".log", ".index"} {
			t.Run(name+suffix, func(t *testing.T) {
				r := filled(t, 2)
				key := r.logKeys()[0]
				key = key[:len(key)-len(".log")] + suffix
				content, _ := r.bucket.Object(key)
				harm(r, key, content)
				for range 2 {
					if got, _, err := r.read(from(0)); err != kerr.KafkaStorageError {
						t.Fatalf("%d bytes, %v", len(got), err)
					}
					r.settle()
				}
				r.expectEvents(event.RemoteSegmentCorrupt, 1, ".log: ")
				r.expectEvents(event.RemoteStoreFailing, 0, "")
				if m := r.meter(); m.CorruptReads != 1 || m.FetchErrors < 2*loadTries {
					t.Errorf("%+v", m)
				}
				r.expectRead(10, 20)
				r.bucket.SetObject(key, content)
				r.expectRead(0, 10)
			})
		}
	}
}

func TestRemoteReadListsTheAbortedTransactionsWhereverTheirMarkersAre(t *testing.T) {
	r := newRig(t)
	begin := func(producer int64) {
		r.append(r.batch(record.BatchOptions{ProducerID: producer, Transactional: true}, batchSize))
	}
	end := func(producer int64, commit bool) {
		r.append(record.BuildMarker(producer, 0, record.Marker{Commit: commit}, r.Loop.UnixMilli()))
	}
	r.produce(1)
	begin(1)
	begin(2)
	begin(3)
	begin(4)
	end(1, false) // in the same segment
	end(2, true)
	r.produce(25)
	end(3, false) // in a later one
	r.produce(12)
	end(4, false) // on disk
	r.settle()
	for offset, want := range map[int64][]int64{0: nil, 1: {1}, 4: {1, 3, 4}, 20: {3, 4}, 35: {4}} {
		_, aborted, err := r.read(from(offset))
		var got []int64
		for _, a := range aborted {
			got = append(got, a.ProducerID)
		}
		if err != nil || !slices.Equal(got, want) || !r.Replicas.Partition(tiered).IsRemote(offset) {
			t.Errorf("offset %d: producers %v, want %v; %v", offset, got, want, err)
		}
	}
}

func (r *rig) findTimestamp(timestamp int64, limit time.Duration) *replica.ListOffsetResult {
	result := &replica.ListOffsetResult{Err: storage.ErrPending}
	r.partition().FindTimestamp(timestamp, limit, func(got replica.ListOffsetResult) {
		if result.Err != storage.ErrPending {
			r.Fatalf("a search ends with %+v, and again with %+v", *result, got)
		}
		*result = got
	})
	return result
}

func TestSearchByTimestampFindsTheFirstRemoteRecordThatIsNotOlder(t *testing.T) {
	r := filled(t, 3, hasSparseIndexes)
	r.deleteRecords(3)
	for offset, b := range r.batches {
		want := replica.ListOffsetResult{Offset: max(int64(offset), 3)}
		if want.Timestamp = r.batches[want.Offset].MaxTimestamp(); offset == 30 {
			want = replica.ListOffsetResult{Offset: -1, LeaderEpoch: -1}
			want.Timestamp = r.batches[29].MaxTimestamp()
		}
		got := r.findTimestamp(b.MaxTimestamp(), 0)
		if r.Run(50 * time.Millisecond); *got != want {
			t.Errorf("the timestamp of offset %d: %+v, want %+v", offset, *got, want)
		}
	}
	if r.Run(time.Minute); len(r.partition().waiters) > 0 {
		t.Error("a search is still listed")
	}
}

func TestSearchThatWaitsForTheStoreEndsWithItsTimeoutOrItsRole(t *testing.T) {
	for _, c := range []struct {
		limit, lasts time.Duration
		leader       int32
		want         error
	}{
		{time.Second, time.Second, 1, kerr.RequestTimedOut},
		{0, 1500 * time.Millisecond, 1, kerr.RequestTimedOut}, // the broker's timeout
		{time.Minute, time.Second, 2, kerr.NotLeaderForPartition},
	} {
		r := filled(t, 1, func(r *rig) { r.dynamic.ListOffsetsTimeout = 1500 * time.Millisecond })
		r.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
		r.m.cfg.RequestTimeout = time.Hour
		got := r.findTimestamp(0, c.limit)
		if r.Run(c.lasts - time.Millisecond); got.Err != storage.ErrPending {
			t.Errorf("%+v: ends early with %v", c, got.Err)
		}
		if c.leader != 1 {
			r.Elect(topicID, c.leader)
		}
		if r.Run(time.Millisecond); got.Err != c.want {
			t.Errorf("%+v: %v", c, got.Err)
		}
	}
}

func TestRestartedLeaderTellsNoCopiedEndBeforeItHasReadTheMetadata(t *testing.T) {
	r := filled(t, 2)
	r.metadataErr = kerr.NetworkException
	r.restart()
	var ends []int64
	r.partition().CopiedEnd(time.Minute, func(end int64, _ error) { ends = append(ends, end) })
	r.Run(timeout / 2)
	r.metadataErr = nil
	if r.Run(2 * time.Minute); !slices.Equal(ends, []int64{20}) {
		t.Errorf("the copied end is %v", ends)
	}
}

func TestReadFailsOnceTheMetadataTopicIsReportedAsUnavailable(t *testing.T) {
	r := filled(t, 1)
	r.metadataErr = kerr.NetworkException
	r.restart()
	if _, _, err := r.read(from(0)); err != kerr.KafkaStorageError {
		t.Errorf("a read returns %v", err)
	}
	r.expectEvents(event.RemoteMetadataFailing, 1, "NETWORK_EXCEPTION")
}

func TestSearchFailsIfItsSegmentCannotBeRead(t *testing.T) {
	for _, suffix := range []string{".log", ".timeindex"} {
		r := filled(t, 1)
		r.bucket.RemoveObject(strings.TrimSuffix(r.logKeys()[0], ".log") + suffix)
		got := r.findTimestamp(0, 0)
		if r.Run(interval); got.Err != kerr.KafkaStorageError {
			t.Errorf("without %s: %+v", suffix, *got)
		}
	}
}

func TestIndexCacheKeepsTheMostRecentlyUsedThatFit(t *testing.T) {
	r := filled(t, 4, func(r *rig) { r.dynamic.Readers = 1 })
	r.expectRead(0, 1)
	r.dynamic.IndexCacheBytes = 2 * r.m.cache.indexBytes
	r.reconfigure()
	for _, offset := range []int64{10, 0, 20} {
		r.Run(time.Millisecond)
		r.expectRead(offset, offset+1)
	}
	var kept []int64
	for _, s := range r.m.cache.segments {
		if s.index != nil {
			kept = append(kept, s.Start)
		}
	}
	if !slices.Equal(kept, []int64{0, 20}) || r.m.cache.indexBytes != r.dynamic.IndexCacheBytes {
		t.Errorf("%d bytes, of the segments at %v", r.m.cache.indexBytes, kept)
	}
}

func TestFullCacheServesANewReaderOnceMemoryIsFree(t *testing.T) {
	for name, c := range map[string]struct {
		holds bool // responses keep the blocks; else their readers never come back
		waits time.Duration
	}{"responses": {true, 5 * time.Second}, "unread blocks": {false, unreadGrace / 2}} {
		r := filled(t, 6, func(r *rig) { r.dynamic.Readers = 1 })
		var held []replica.RemoteRecords
		for o := int64(0); o < 60; o += 10 { // loads the indexes
			r.m.cache.needIndex(r.m.cache.open(r.partition().view().chain[o/10].segment, r.partition()))
		}
		r.Run(interval)
		offset := int64(-2)
		for r.m.Measure().PendingReads == 0 && offset < 58 {
			offset += 2
			r.partition().Read(from(offset), false)
			if r.Run(5 * time.Millisecond); c.holds {
				got, _ := r.partition().Read(from(offset), false)
				held = append(held, got)
			}
		}
		r.Run(c.waits)
		if m := r.m.Measure(); m.PendingReads != 1 || m.CacheBytes > m.CacheLimit {
			t.Fatalf("%s: at offset %d: %+v", name, offset, m)
		}
		for i := range held {
			held[i].Release()
		}
		r.Run(map[bool]time.Duration{true: 10 * time.Millisecond, false: unreadGrace}[c.holds])
		if got, err := r.partition().Read(from(offset), false); err != nil || got.Len != batchSize {
			t.Errorf("%s: %d bytes, %v", name, got.Len, err)
		}
	}
}

// refetch replaces the log from an offset on with later batches, as a follower of a compacted topic
// gets them.
func (r *rig) refetch(end int64, batches []record.Batch) {
	r.Elect(topicID, 2)
	r.log().TruncateTo(end, r.Must)
	r.settle()
	for _, b := range batches {
		_, err := r.log().AppendAsFollower(slices.Clone(b), nil, r.Must)
		r.Must(err)
	}
	r.settle()
}

func TestFollowerOfACompactedLogLearnsItsEpochsFromTheStore(t *testing.T) {
	r := newRig(t, keepsLocalSegments)
	r.produce(25)
	r.Elect(topicID, 1)
	r.produce(16)
	r.settle()
	outage := r.bucket.Inject(simstore.Fault{Kind: simstore.Unavailable})
	r.refetch(5, r.batches[25:])
	if epoch := r.log().EpochAt(15); epoch != 1 {
		t.Fatalf("the follower knows that offset 15 has epoch %d", epoch)
	}
	outage.Heal()
	r.settle()
	before := r.bucket.Stats().Gets
	r.settle()
	if covered := r.partition().currentView().coveredFrom(0, anySpan); covered != 40 ||
		r.log().EpochAt(24) != 0 || r.bucket.Stats().Gets > before+3 { // the marker, once a tick
		t.Errorf("epochs %v, copied up to %d", r.log().Epochs(), covered)
	}
}

func TestReadAheadGrowsFromOneBlockToFour(t *testing.T) {
	r := filled(t, 2, func(r *rig) { r.dynamic.Readers = 8 })
	for _, step := range []struct{ offset, blocks int64 }{{0, 2}, {2, 5}, {4, 7}} {
		r.expectRead(step.offset, step.offset+1)
		if r.Run(interval); int64(len(r.m.cache.blocks)) != step.blocks {
			t.Errorf("after offset %d the cache has %d blocks", step.offset, len(r.m.cache.blocks))
		}
	}
}
