package api_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/replica"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRemoteRecordsAreReadAndListedAfterARestart(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(3)
	w.append(5)
	w.memory.RemoteReads = 16 << 10 // blocks of two batches
	if err := w.restart(1); err != nil {
		t.Fatal(err)
	}
	w.clients[0] = w.client()
	w.until("it leads", func() bool { return w.isUp("t") })
	w.expectAll()
	for timestamp, want := range map[int64]int64{
		-1: 35, -2: 0, -4: 30, -5: 29, -6: 30, 0: 0, 1: 0, 18: 17, 30: 29, 33: 32, 36: -1,
	} {
		if got := w.listed(timestamp); got != want {
			t.Errorf("the offset of %d is %d, want %d", timestamp, got, want)
		}
	}
	if m := w.nodes[0].broker.Measure().Remote; m.CacheBytes > m.CacheLimit || m.CacheBytes == 0 {
		t.Errorf("the cache has %d of %d bytes", m.CacheBytes, m.CacheLimit)
	}
}

func TestAbortMarkerInALaterSegmentHidesRemoteRecords(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.set("local.retention.bytes=0")
	p := w.initialize("id", 2)
	for range 2 {
		w.append(2)
		w.code("produce", p.produce(0, "aborted").ErrorCode, nil)
		w.wait(time.Second)
		w.append(2)
		w.wait(time.Second)
		p.end(false)
		w.wait(time.Second)
	}
	w.offload()
	if len(w.logKeys()) < 3 {
		t.Fatalf("the transactions do not span segments: %v", w.logKeys())
	}
	w.expectAll()
}

func TestShareGroupReadsRemoteRecordsAndWritesTheirDeadLetters(t *testing.T) {
	w := newTieredWorld(t, 1, "share.coordinator.state.topic.replication.factor=1",
		"share.coordinator.state.topic.min.isr=1", "share.coordinator.state.topic.num.partitions=1",
		"group.share.assignment.interval.ms=0")
	x := withDeadLetters(w.clients[0], "dlq.t")
	x.takesLetters("dlq.t")
	x.setGroup("s", "errors.deadletterqueue.copy.record.enable=true")
	x.setGroup("s", "share.auto.offset.reset=earliest")
	x.setGroup("s", "share.isolation.level=read_committed")
	p := w.initialize("id", 2)
	w.code("produce", p.produce(0, "a", "b").ErrorCode, nil)
	p.end(false)
	w.wait(time.Second)
	w.offload()
	w.code("produce", x.produce(13, -1, "t", w.topicID, plain("c")).ErrorCode, nil)
	w.offload()
	x.shares("s", "m", "t")
	s := &sharer{client: x, topic: w.topicID}
	var got []string
	w.until("the member gets the record", func() bool {
		got = append(got, s.fetch()...)
		return slices.Contains(got, "3-3 x1")
	})
	if slices.ContainsFunc(got, func(r string) bool { return r[0] == '0' || r[0] == '1' }) {
		t.Errorf("the member gets aborted records: %v", got)
	}
	s.fetch(acked(reject, 3, 3))
	x.getsLetters("dlq.t", "=c"+letterOf(3, 1, byClient)[1:])
}

func TestStoreThatHangsCostsOnlyOldReads(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(2)
	n, x := w.nodes[0], w.clients[0]
	outage := w.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	w.append(10)
	w.set("local.retention.bytes=0")
	w.wait(10 * time.Second)
	if start := w.log(n).LocalStartOffset(); start != 20 {
		t.Errorf("the local log starts at %d, but nothing after 20 is copied", start)
	}
	m := n.broker.Measure().Remote
	if !m.StoreFailing || m.Topics[0].CopyLagSegments == 0 || m.Topics[0].Segments != 3 {
		t.Errorf("%+v", m)
	}

	x.code("produce", ask[*kmsg.ProduceResponse](x, produceRequest(13, -1, "t", w.topicID, 1,
		plain("tail"))).Topics[0].Partitions[0].ErrorCode, nil)
	both := fetchRequest(11, "t", [16]byte{}, 0, 0)
	both.MaxWaitMillis, both.Topics = 30_000, append(both.Topics, fetchTopic("t", [16]byte{}, 1, 0))
	asked := w.world.Now()
	got := fetched(ask[*kmsg.FetchResponse](x, both))
	if waited := w.world.Now().Sub(asked); got["t1"] == 0 || waited > 100*time.Millisecond {
		t.Errorf("the tail read got %v after %v", got, waited)
	}
	w.until("the old read fails", func() bool {
		return w.fetchAt(0, 0).ErrorCode == kerr.KafkaStorageError.Code
	})

	outage.Heal()
	w.offload()
	w.expectAll()
	w.wait(5 * time.Second)
	if n.count(event.RemoteStoreFailing) != 1 || n.count(event.RemoteStoreRecovered) != 1 {
		t.Errorf("%v", n.remoteEvents)
	}
}

func TestCorruptObjectIsReportedAndNotServed(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(1)
	key := w.logKeys()[0]
	good, _ := w.bucket.Object(key)
	corrupt := slices.Clone(good)
	corrupt[100] ^= 1
	w.bucket.SetObject(key, corrupt)
	for range 3 {
		part := w.fetchAt(0, 0)
		if len(part.RecordBatches) > 0 {
			t.Fatal("the corrupt batch is served")
		}
		w.code("fetch", part.ErrorCode, kerr.KafkaStorageError)
	}
	if n := w.nodes[0]; n.count(event.RemoteSegmentCorrupt) != 1 {
		t.Errorf("%v", n.remoteEvents)
	}
	w.bucket.SetObject(key, good)
	w.expectAll()
}

func TestFollowerThatCannotSeeTheStoreKeepsItsSegments(t *testing.T) {
	w := newTieredWorld(t, 3)
	blind := w.nodes[w.leaderNode().id%3]
	outage := w.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Nodes: []int32{blind.id}})
	w.fill(2)
	w.wait(5 * time.Second)
	if start := w.log(blind).LocalStartOffset(); start != 0 {
		t.Errorf("its local log starts at %d", start)
	}
	outage.Heal()
	w.set("local.retention.bytes=0")
	w.until("it deletes them", func() bool { return w.log(blind).LocalStartOffset() == 20 })
}

func TestFollowerContinuesAfterARemoteSegment(t *testing.T) {
	w := newTieredWorld(t, 3, "replica.lag.time.max.ms=2000")
	w.fill(1)
	away := w.killFollower()
	w.fill(3)
	w.boot(away, func(error) {})
	w.awaitFullISR()
	log := w.log(away)
	if away.count(event.RemoteStateRestored) != 1 || log.LogStartOffset() != 0 ||
		log.LocalStartOffset() != 40 || log.EpochAt(0) != 0 {
		t.Errorf("log start %d, local start %d, epochs %v, events %v", log.LogStartOffset(),
			log.LocalStartOffset(), log.Epochs(), away.remoteEvents)
	}
}

// The leader's local log starts within the part that every replica has compacted. The marker of a
// transaction that is open there may be gone.
func TestFollowerOfAFormerlyCompactedTopicCatchesUp(t *testing.T) {
	for _, hasTransaction := range []bool{false, true} {
		w := newTieredWorld(t, 3, "replica.lag.time.max.ms=2000", "transaction.state.log.min.isr=2")
		w.set("segment.bytes=1024")
		away := w.killFollower()
		p := w.initialize("id", 2)
		leader := w.log(w.leaderNode())
		if hasTransaction {
			w.code("produce", p.produce(0, "open").ErrorCode, nil)
		}
		if w.append(10); hasTransaction {
			p.end(true)
			w.wait(time.Second)
		}
		w.append(10)
		w.set("local.retention.bytes=4000")
		w.wait(10 * time.Second)
		segments := leader.Segments()
		start, compacted := leader.LocalStartOffset(), segments[len(segments)-1].Base
		if start == 0 || start > 10 {
			t.Fatalf("the leader's local log starts at %d, not within the transaction", start)
		}
		leader.SetRemovable(compacted)
		w.boot(away, func(error) {})
		w.awaitFullISR()
		want := map[bool]int64{false: start, true: compacted}[hasTransaction]
		if got := w.log(away).LocalStartOffset(); got != want {
			t.Errorf("transaction %v: local start %d, want %d", hasTransaction, got, want)
		}
	}
}

// The follower needs a segment that the leader has not copied when the ISR is too small.
func TestFollowerOfAFormerlyCompactedTopicJoinsBelowMinISR(t *testing.T) {
	w := newTieredWorld(t, 3, "replica.lag.time.max.ms=2000", "transaction.state.log.min.isr=2")
	w.set("segment.bytes=1024", "remote.copy.lag.ms=-1", "remote.copy.lag.bytes=3000")
	away, p := w.killFollower(), w.initialize("id", 2)
	w.code("produce", p.produce(0, "open").ErrorCode, nil)
	w.append(10)
	p.end(true)
	w.wait(time.Second)
	w.append(10)
	w.set("local.retention.bytes=4000")
	w.wait(10 * time.Second)
	leader := w.log(w.leaderNode())
	segments := leader.Segments()
	start, compacted := leader.LocalStartOffset(), segments[len(segments)-1].Base
	if copied := w.listed(-6); start == 0 || start > 10 || copied >= compacted {
		t.Fatalf("local start %d, copied up to %d, compacted up to %d", start, copied, compacted)
	}
	leader.SetRemovable(compacted)
	w.set("min.insync.replicas=3")
	w.set("remote.copy.lag.ms=0")
	w.boot(away, func(error) {})
	w.awaitFullISR()
	if got := w.log(away).LocalStartOffset(); got != compacted {
		t.Errorf("local start %d, want %d", got, compacted)
	}
}

// The compacted part ends in the leader's active segment. Without a transaction, the follower needs
// no further copy.
func TestLeaderCopiesWhatAFollowerWaitsForAlthoughCopiesAreDisabled(t *testing.T) {
	for _, hasTransaction := range []bool{false, true} {
		w := newTieredWorld(t, 3, "replica.lag.time.max.ms=2000", "transaction.state.log.min.isr=2")
		w.set("segment.bytes=1024", "remote.copy.lag.ms=-1", "remote.copy.lag.bytes=3000")
		away, p := w.killFollower(), w.initialize("id", 2)
		if hasTransaction {
			w.code("produce", p.produce(0, "open").ErrorCode, nil)
		}
		if w.append(10); hasTransaction {
			p.end(true)
			w.wait(time.Second)
		}
		w.append(10)
		w.set("local.retention.bytes=4000")
		w.wait(10 * time.Second)
		w.set("remote.log.copy.disable=true", "local.retention.bytes=-2", "local.retention.ms=-2")
		leader, want := w.log(w.leaderNode()), w.listed(-6)
		leader.SetRemovable(leader.LogEndOffset())
		if hasTransaction {
			want = leader.LogEndOffset()
		}
		w.boot(away, func(error) {})
		w.awaitFullISR()
		w.append(20)
		w.wait(10 * time.Second)
		if got := w.listed(-6); got != want {
			t.Errorf("transaction %v: copied up to %d, want %d", hasTransaction, got, want)
		}
	}
}

// The compacted part ends in a segment that cannot be copied before the follower has joined.
func TestFollowerJoinsBelowMinISRAlthoughTheAwaitedSegmentIsNotCommitted(t *testing.T) {
	w := newTieredWorld(t, 3, "replica.lag.time.max.ms=2000", "transaction.state.log.min.isr=2")
	w.set("segment.bytes=1024")
	away, p := w.killFollower(), w.initialize("id", 2)
	w.code("produce", p.produce(0, "open").ErrorCode, nil)
	w.append(10)
	p.end(true)
	w.wait(time.Second)
	w.append(10)
	w.set("local.retention.bytes=4000")
	w.wait(10 * time.Second)
	w.append(1)
	w.set("min.insync.replicas=3")
	leader := w.log(w.leaderNode())
	compacted := leader.LogEndOffset()
	leader.SetRemovable(compacted)
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: -1})
	b.Append(1+compacted, nil, []byte("uncommitted"))
	w.code("produce", w.leader("t", 0).produce(13, 1, "t", w.topicID, b.Build()).ErrorCode, nil)
	segments := leader.Segments()
	if base := segments[len(segments)-1].Base; base >= compacted {
		t.Fatalf("the active segment begins at %d, after the compacted part", base)
	}
	w.boot(away, func(error) {})
	w.awaitFullISR()
	w.wait(time.Second)
	if got := w.log(away).LastStableOffset(); got != compacted+1 {
		t.Errorf("stable up to %d, want %d", got, compacted+1)
	}
}

// The follower keeps its first restored state. Local retention then overtakes it, and the second
// state has a transaction whose marker may be gone.
func TestFollowerChecksEveryRestoredState(t *testing.T) {
	w := newTieredWorld(t, 3, "replica.lag.time.max.ms=2000", "transaction.state.log.min.isr=2",
		"replica.fetch.max.bytes=1")
	w.set("segment.bytes=1024")
	away, p := w.killFollower(), w.initialize("id", 2)
	w.append(10)
	w.code("produce", p.produce(0, "open").ErrorCode, nil)
	w.append(10)
	p.end(true)
	w.wait(time.Second)
	w.append(10)
	w.set("local.retention.bytes=7000")
	w.wait(10 * time.Second)
	leader := w.log(w.leaderNode())
	segments := leader.Segments()
	compacted := segments[len(segments)-1].Base
	leader.SetRemovable(compacted)
	w.boot(away, func(error) {})
	w.until("it keeps a restored state", func() bool {
		return away.count(event.RemoteStateRestored) == 1 && w.log(away).Removable() == compacted
	})
	from, to := fmt.Sprint("n", w.leaderNode().id), fmt.Sprint("n", away.id)
	w.net.Clog(from, to)
	w.set("local.retention.bytes=4000")
	w.until("retention has passed it", func() bool { return leader.LocalStartOffset() > 12 })
	if start, end := leader.LocalStartOffset(), w.log(away).LogEndOffset(); start > 20 || end > 10 {
		t.Fatalf("the leader's local log starts at %d, and the follower's ends at %d", start, end)
	}
	w.net.Unclog(from, to)
	w.awaitFullISR()
	if got := w.log(away).LocalStartOffset(); got != compacted {
		t.Errorf("local start %d, want %d", got, compacted)
	}
}

func TestRetentionBytesCountsBothTiersOnce(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.set("local.retention.bytes=5000")
	for range 5 { // 2,700 bytes each
		w.set("segment.ms=1000000")
		w.append(10)
		w.set("segment.ms=1")
		w.wait(time.Second)
		w.append(1)
	}
	w.wait(2 * time.Second)
	w.set("retention.bytes=8000")
	w.wait(10 * time.Second)
	start := w.listed(-2)
	kept := len(w.readAll(start)) * 270
	if start == 0 || kept < 8000 || kept > 8000+2*3000 {
		t.Errorf("the log starts at %d and has %d bytes", start, kept)
	}
	w.code("below the log start", w.fetchAt(start-1, 0).ErrorCode, kerr.OffsetOutOfRange)
	if w.nodes[0].count(event.RemoteSegmentDeleted) == 0 {
		t.Error("no remote segment was deleted")
	}
}

func TestFetchQuotaGivesEmptyResponsesWithoutError(t *testing.T) {
	w := newTieredWorld(t, 1, "remote.log.manager.fetch.max.bytes.per.second=1000")
	w.fill(4)
	began := w.world.Now()
	w.code("first", w.fetchAt(0, 0).ErrorCode, nil)
	if part := w.fetchAt(10, 0); part.ErrorCode != 0 || len(part.RecordBatches) > 0 {
		t.Errorf("error %d, %d bytes", part.ErrorCode, len(part.RecordBatches))
	}
	w.expectAll()
	if took := w.world.Now().Sub(began); took < 8*time.Second {
		t.Errorf("13,000 bytes took %v", took)
	}
}

func TestCopyQuotaSpacesSegments(t *testing.T) {
	w := newTieredWorld(t, 1, "remote.log.manager.copy.max.bytes.per.second=200")
	began := w.world.Now()
	w.fill(3)
	if took := w.world.Now().Sub(began); took < 20*time.Second {
		t.Errorf("8,000 bytes took %v", took)
	}
}

func TestDisablingDeletesTheRemoteTier(t *testing.T) {
	w := newTieredWorld(t, 3)
	w.fill(2)
	w.set("remote.storage.enable=false", "remote.log.delete.on.disable=true")
	w.until("the store is empty", w.hasOnlyMarker)
	if start := w.listed(-2); start != 20 {
		t.Errorf("the log starts at %d", start)
	}
}

func TestDeletedTopicLeavesNoObjectThoughTheBrokerRestarts(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(2)
	late := w.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	w.append(3)
	w.set("local.retention.bytes=0")
	w.wait(time.Second)
	req := kmsg.NewPtrDeleteTopicsRequest()
	req.Version, req.TimeoutMillis, req.TopicNames = 5, 5000, []string{"t"}
	w.code("delete", ask[*kmsg.DeleteTopicsResponse](w.clients[0], req).Topics[0].ErrorCode, nil)
	w.wait(time.Second)
	if err := w.restart(1); err != nil || w.hasOnlyMarker() {
		t.Fatalf("%d objects, %v", w.bucket.Len(), err)
	}
	late.Heal()
	w.until("the store is empty", w.hasOnlyMarker)
}

func TestLostMetadataDoesNotMoveTheLogStart(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(2)
	objects := w.bucket.Len()
	for partition := range int32(2) {
		id, n := event.Partition{Topic: "__remote_log_metadata", Index: partition}, w.nodes[0]
		w.code("a client's deletion", w.clients[0].deleteRecords(id.Topic, partition, -1).ErrorCode,
			kerr.InvalidTopicException)
		n.loop.After(0, func() {
			n.broker.Replicas().DeleteRecords(id, -1, time.Second, func(replica.DeleteRecordsResult) {})
		})
	}
	w.wait(10 * time.Second)
	if err := w.restart(1); err != nil {
		t.Fatal(err)
	}
	w.clients[0] = w.client()
	w.wait(10 * time.Second)
	if start := w.listed(-2); start != 0 || w.bucket.Len() != objects {
		t.Errorf("the log starts at %d, and the store has %d of %d objects", start, w.bucket.Len(),
			objects)
	}
	w.code("fetch", w.fetchAt(0, 0).ErrorCode, kerr.KafkaStorageError)
	if n := w.nodes[0]; n.count(event.RemoteRecordsMissing) != 1 {
		t.Errorf("%v", n.remoteEvents)
	}
}

func TestMetadataTopicIsNeitherDeletedNorGrownWhileATopicIsTiered(t *testing.T) {
	const name = "__remote_log_metadata"
	w := newTieredWorld(t, 1)
	w.fill(1)
	x := w.clients[0]
	grow := kmsg.NewPtrCreatePartitionsRequest()
	grow.TimeoutMillis, grow.Topics = 5000, []kmsg.CreatePartitionsRequestTopic{{Topic: name, Count: 3}}
	w.code("grow", ask[*kmsg.CreatePartitionsResponse](x, grow).Topics[0].ErrorCode, kerr.PolicyViolation)
	remove := kmsg.NewPtrDeleteTopicsRequest()
	remove.Version, remove.TimeoutMillis, remove.TopicNames = 5, 5000, []string{name}
	w.code("delete", ask[*kmsg.DeleteTopicsResponse](x, remove).Topics[0].ErrorCode, kerr.PolicyViolation)
	w.set("remote.storage.enable=false", "remote.log.delete.on.disable=true")
	w.code("without tiering", ask[*kmsg.DeleteTopicsResponse](x, remove).Topics[0].ErrorCode, nil)
}
