package api_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// loseLogs restarts all nodes. Only the spared ones keep their logs of the tiered partition.
func (w *tieredWorld) loseLogs(spared ...*node) {
	w.Helper()
	started := 0
	for _, n := range w.nodes {
		w.kill(n)
		if !slices.Contains(spared, n) {
			n.disk.Lose(tieredPartition.String())
		}
		w.boot(n, func(err error) {
			if started++; err != nil {
				w.Fatal(err)
			}
		})
	}
	w.until("the nodes are ready", func() bool { return started == len(w.nodes) })
	for i, n := range w.nodes {
		w.clients[i] = w.dial(n.id, clientPort)
	}
	w.wait(5 * time.Second)
}

// expectResumedAt checks that the records below an offset are readable, and new ones follow them.
func (w *tieredWorld) expectResumedAt(offset int64) {
	w.Helper()
	w.until("it leads", func() bool { return w.isUp("t") })
	if end := w.listed(-1); end != offset {
		w.Fatalf("the log ends at %d, want %d", end, offset)
	}
	w.values = w.values[:offset]
	w.fill(1)
	w.expectAll()
}

func (w *tieredWorld) expectNote(kind event.Kind, text string) {
	w.Helper()
	events := w.leaderNode().remoteEvents
	if !slices.ContainsFunc(events, func(e event.Event) bool {
		return e.Kind == kind && strings.Contains(e.Note, text)
	}) {
		w.Errorf("no %s with %q: %v", kind, text, events)
	}
}

func (w *tieredWorld) endResumeWait() {
	w.Helper()
	change := alteration(kmsg.ConfigResourceTypeBroker, "", "SET remote.log.resume.timeout.ms=1000")
	w.code("alter", w.clients[0].alter(change)[0].ErrorCode, nil)
	w.wait(time.Second)
}

func TestPartitionThatLostAllLogsContinuesAfterTheStore(t *testing.T) {
	for _, size := range []int{1, 3} {
		w := newTieredWorld(t, size)
		w.fill(2)
		w.append(3)
		w.loseLogs()
		w.expectResumedAt(20)
		for _, n := range w.nodes {
			if log := w.log(n); log.LogStartOffset() != 0 || log.LogEndOffset() != 30 {
				t.Errorf("broker %d has %d to %d", n.id, log.LogStartOffset(), log.LogEndOffset())
			}
		}
	}
}

func TestLaggingLeaderKeepsTheRecordsThatItCannotReadBack(t *testing.T) {
	for _, isMissing := range []bool{false, true} {
		w := newTieredWorld(t, 3, "replica.lag.time.max.ms=2000")
		w.append(5)
		away := w.nodes[1]
		if away == w.leaderNode() {
			away = w.nodes[2]
		}
		w.kill(away)
		w.wait(15 * time.Second)
		w.fill(2)
		if isMissing {
			w.bucket.RemoveObject(w.logKeys()[0])
		}
		w.loseLogs(away)
		w.until("it resumes", func() bool { return away.count(event.RemoteLogResumed) > 0 })
		hasCopy := strings.Contains(strings.Join(away.disk.Names(), " "), "t-0/truncated/")
		if end := w.log(away).LogEndOffset(); end != 25 || hasCopy != isMissing {
			t.Errorf("object is missing: %v; log end %d, has a copy: %v", isMissing, end, hasCopy)
		}
	}
}

// moveTo moves partitions of a single node to a log directory.
func (w *tieredWorld) moveTo(dir, topic string) {
	w.Helper()
	for index := range int32(2) {
		id := event.Partition{Topic: topic, Index: index}
		w.nodes[0].loop.After(0, func() {
			if err := w.nodes[0].broker.Replicas().AlterReplicaLogDir(id, dir); err != nil {
				w.Errorf("%s: %v", id, err)
			}
		})
	}
	w.wait(5 * time.Second)
}

func TestPartitionOfAReplacedLogDirectoryContinuesAfterTheStore(t *testing.T) {
	w := newTieredWorld(t, 1, "log.dirs=/a,/b")
	w.fill(2)
	w.moveTo("/a", config.RemoteLogMetadata)
	w.moveTo("/b", "t")
	n := w.nodes[0]
	w.kill(n)
	n.more[0] = simdisk.New(n.loop, 1, simdisk.Options{})
	n.starts++ // for another directory id
	w.format(n)
	n.more[0].Kill()
	w.loseLogs()
	w.expectResumedAt(20)
}

func TestElectedReplicaWaitsForTheStoreAndANewTopicDoesNot(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(2)
	outage := w.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	w.loseLogs()
	x := w.clients[0]
	w.code("produce", x.produce(13, -1, "t", w.topicID, plain("a")).ErrorCode,
		kerr.NotLeaderForPartition)
	w.code("fetch", w.fetchAt(15, 0).ErrorCode, kerr.NotLeaderForPartition)
	w.expectNote(event.RemoteResumeWaiting, "segment")
	id := x.topic("new", 1, "remote.storage.enable=true")
	w.code("new topic", x.produce(13, -1, "new", id, plain("a")).ErrorCode, nil)
	outage.Heal()
	w.expectResumedAt(20)
}

func TestResumeTimeoutSkipsTheOffsetsOfAnUnreadableStore(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(2)
	outage := w.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	w.loseLogs()
	w.endResumeWait()
	w.expectNote(event.RemoteLogResumed, "transactions are unknown")
	outage.Heal()
	w.expectResumedAt(20)
}

func TestResumeTimeoutEndsTheWaitForTheMetadataTopic(t *testing.T) {
	w := newTieredWorld(t, 3, "rlmm.config.remote.log.metadata.topic.replication.factor=1",
		"rlmm.config.remote.log.metadata.topic.num.partitions=1")
	w.fill(1)
	metadata := event.Partition{Topic: config.RemoteLogMetadata}
	home := w.nodes[w.active().broker.Image().Partition(metadata).Leader-1]
	w.set("unclean.leader.election.enable=true")
	var others []*node
	for _, n := range w.nodes {
		if w.kill(n); n != home {
			others = append(others, n)
			w.boot(n, func(error) {})
		}
	}
	w.until("the elected replica waits", func() bool {
		return others[0].count(event.RemoteResumeWaiting)+
			others[1].count(event.RemoteResumeWaiting) > 0
	})
	w.clients[0] = w.dial(others[0].id, clientPort)
	w.endResumeWait()
	if !slices.ContainsFunc(others, func(n *node) bool {
		return n.broker.Replicas().Partition(tieredPartition).IsLeader()
	}) {
		t.Error("the partition has no leader")
	}
}

func TestDisablingTieringEndsTheWaitForTheStore(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(1)
	w.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	w.loseLogs()
	w.set("remote.storage.enable=false", "remote.log.delete.on.disable=true")
	w.wait(time.Second)
	w.append(1)
}

func TestResumedLogStartsAfterDeletedSegments(t *testing.T) {
	for _, start := range []int64{10, 20} {
		w := newTieredWorld(t, 1)
		w.fill(2)
		w.code("delete", w.clients[0].deleteRecords("t", 0, start).ErrorCode, nil)
		w.wait(time.Second)
		w.loseLogs()
		if from, to := w.listed(-2), w.listed(-1); from != start || to != 20 {
			t.Errorf("the log has %d to %d, want %d to 20", from, to, start)
		}
	}
}

func TestResumedLogKnowsItsProducers(t *testing.T) {
	w := newTieredWorld(t, 1)
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: 7})
	b.Append(w.nodes[0].loop.UnixMilli(), nil, []byte("a"))
	once := b.Build()
	w.code("produce", w.clients[0].produce(13, -1, "t", w.topicID, once).ErrorCode, nil)
	w.offload()
	w.loseLogs()
	w.code("retry", w.clients[0].produce(13, -1, "t", w.topicID, once).ErrorCode, nil)
	if end := w.listed(-1); end != 1 {
		t.Errorf("the log ends at %d after a retry of its only batch", end)
	}
}

func TestTransactionThatLostItsMarkerIsAbortedAgain(t *testing.T) {
	w := newTieredWorld(t, 1)
	p := w.initialize("id", 2)
	w.code("produce", p.produce(0, "aborted").ErrorCode, nil)
	w.set("local.retention.bytes=0")
	w.wait(time.Second) // the segment rolls
	w.set("local.retention.bytes=-2")
	p.end(false)
	w.wait(2 * time.Second)
	w.loseLogs()
	if got := w.fetchAt(0, 1); got.LastStableOffset != 2 || len(got.AbortedTransactions) != 1 {
		t.Errorf("%+v", got)
	}
}

func TestSoleReplicaWithAnOldLogContinuesAfterTheStore(t *testing.T) {
	w := newTieredWorld(t, 1)
	n, dir := w.nodes[0], tieredPartition.String()
	w.append(5)
	w.wait(time.Second)
	old := map[string][]byte{}
	for _, name := range n.disk.NamesIn(dir + "/") {
		old[name] = slices.Clone(n.disk.Peek(name))
	}
	w.fill(2)
	w.kill(n)
	n.disk.Lose(dir)
	for name, content := range old {
		if err := n.disk.Put(name, content); err != nil {
			t.Fatal(err)
		}
	}
	w.loseLogs(n)
	w.expectResumedAt(25)
}

func TestSoleReplicaWithItsWholeLogLeadsWithoutTheStore(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(1)
	w.append(3)
	w.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	w.loseLogs(w.nodes[0])
	w.append(1)
}
