package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simstore"
	"github.com/lockstep/lockstep/internal/format/remotelog"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// copyOnly makes remote segments that also stay on disk.
func (w *tieredWorld) copyOnly() {
	w.set("segment.ms=10")
	w.append(25)
	w.wait(3 * time.Second)
}

func (w *tieredWorld) restartAlone() {
	w.Helper()
	if err := w.restart(1); err != nil {
		w.Fatal(err)
	}
	w.clients[0] = w.client()
	w.until("it leads", func() bool { return w.isUp("t") })
}

func TestCopyThatIsSpoiledBeforeLocalRetentionIsMadeAgain(t *testing.T) {
	for _, suffix := range []string{".log", ".snapshot"} {
		for _, harm := range []simstore.Harm{simstore.Corrupt, simstore.Removed, simstore.Archived} {
			t.Run(fmt.Sprint(suffix, harm), func(t *testing.T) {
				w := newTieredWorld(t, 3)
				w.copyOnly()
				w.bucket.Spoil(strings.TrimSuffix(w.logKeys()[0], ".log")+suffix, harm)
				w.offload()
				w.expectAll()
				for _, n := range w.nodes {
					if w.log(n).LocalStartOffset() != 25 || n.count(event.RemoteStoreFailing) > 0 {
						t.Errorf("local start %d, %v", w.log(n).LocalStartOffset(), n.remoteEvents)
					}
				}
			})
		}
	}
}

func TestReadBackReachesTheLastOfManyBlocks(t *testing.T) {
	w := newTieredWorld(t, 1, "log.index.interval.bytes=1")
	w.memory.RemoteReads = 16 << 10
	w.restartAlone()
	w.copyOnly()
	key := w.logKeys()[0]
	content, _ := w.bucket.Object(key)
	content = slices.Clone(content)
	content[len(content)-1] ^= 1
	w.bucket.SetObject(key, content)
	w.offload()
	w.expectAll()
}

func TestCopyThatCannotBeReadBackIsNotFinished(t *testing.T) {
	w := newTieredWorld(t, 1)
	archives := true
	w.bucket.Observe(func(c simstore.Change) {
		if archives {
			w.bucket.Spoil(c.Key, simstore.Archived)
		}
	})
	w.append(10)
	w.set("local.retention.bytes=0")
	w.wait(10 * time.Second)
	n := w.nodes[0]
	if w.listed(-4) != 0 || w.listed(-5) != -1 || len(w.logKeys()) != 1 ||
		n.count(event.RemoteSegmentCorrupt) == 0 {
		t.Errorf("objects %v, events %v", w.logKeys(), n.remoteEvents)
	}
	archives = false
	w.offload()
	w.expectAll()
}

func TestArchivedObjectsDoNotStopLaterCopies(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(2)
	for _, key := range w.bucket.Keys("") {
		w.bucket.Spoil(key, simstore.Archived)
	}
	w.restartAlone()
	w.fill(1)
	if n := w.nodes[0]; len(w.readAll(20)) != 10 || n.count(event.RemoteStoreFailing) > 0 {
		t.Errorf("%v", n.remoteEvents)
	}
}

func TestBrokerUsesAnEmptyStoreOnlyAfterTheOperatorHasMarkedIt(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.copyOnly()
	marker := w.bucket.Keys(remotelog.MarkerPrefix)[0]
	w.bucket = simstore.New(w.world, 2, simstore.Options{})
	w.restartAlone()
	w.set("local.retention.bytes=0")
	w.wait(5 * time.Second)
	n := w.nodes[0]
	if w.bucket.Len() > 0 || n.count(event.RemoteStoreUnmarked) == 0 ||
		!n.broker.Measure().Remote.StoreFailing {
		t.Errorf("objects %v, events %v", w.bucket.Keys(""), n.remoteEvents)
	}
	w.bucket.SetObject(marker, nil)
	w.offload()
	w.expectAll()
	if n.broker.Measure().Remote.StoreFailing {
		t.Error("the alarm stays")
	}
}

func TestStoreOfAnEarlierReleaseGetsTheMarker(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(1)
	marker := w.bucket.Keys(remotelog.MarkerPrefix)[0]
	w.bucket.RemoveObject(marker)
	w.restartAlone()
	w.fill(1)
	n := w.nodes[0]
	content, _ := w.bucket.Object(marker)
	if string(content) != "cluster.id="+n.broker.ClusterID()+"\n" ||
		n.count(event.RemoteStoreUnmarked) > 0 {
		t.Errorf("marker %q, events %v", content, n.remoteEvents)
	}
}

func TestStoreThatDeniesReadsOfMissingKeysGetsTheMarker(t *testing.T) {
	w := newTieredWorld(t, 1)
	denial := w.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Ops: simstore.OpGet})
	w.bucket.Observe(func(simstore.Change) { denial.Heal() })
	w.fill(1)

	marker := w.bucket.Keys(remotelog.MarkerPrefix)[0]
	w.bucket.RemoveObject(marker)
	denial = w.bucket.Inject(simstore.Fault{Kind: simstore.Reject, Ops: simstore.OpGet, Key: marker})
	w.until("the marker is back", func() bool { return len(w.bucket.Keys(marker)) == 1 })
	w.expectAll()
}

func TestReadFromTheWrongStoreReportsNoCorruptSegment(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(1)
	w.bucket = simstore.New(w.world, 2, simstore.Options{})
	w.restartAlone()
	for range 5 {
		ask[*kmsg.FetchResponse](w.clients[0], fetchRequest(11, "t", [16]byte{}, 0, 0))
		w.wait(time.Second)
	}
	n := w.nodes[0]
	if n.count(event.RemoteStoreUnmarked) == 0 || n.count(event.RemoteSegmentCorrupt) > 0 {
		t.Errorf("events %v", n.remoteEvents)
	}
}

func TestFollowerWithoutRecordsReportsTheWrongStore(t *testing.T) {
	w := newTieredWorld(t, 3, "replica.lag.time.max.ms=2000")
	away := w.nodes[1] // the test reads the first node's metadata
	if away == w.leaderNode() {
		away = w.nodes[2]
	}
	w.kill(away)
	w.wait(15 * time.Second)
	w.fill(3)
	mount := w.bucket.Unmount(away.id)
	w.boot(away, func(error) {})
	w.until("it reports the store", func() bool { return away.count(event.RemoteStoreUnmarked) > 0 })
	mount()
	w.until("it continues", func() bool { return away.count(event.RemoteStateRestored) > 0 })
}

func TestDeletionWaitsForTheRightStore(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(2)
	mount := w.bucket.Unmount(1)
	w.set("remote.storage.enable=false", "remote.log.delete.on.disable=true")
	w.wait(10 * time.Second)
	mount()
	w.until("the segments are deleted", w.hasOnlyMarker)
}

func TestTimestampInTheFutureDoesNotKeepSegmentsOnDisk(t *testing.T) {
	w := newTieredWorld(t, 1, "log.message.timestamp.after.max.ms=9223372036854775807")
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: -1})
	b.Append(1<<50, nil, []byte("early"))
	w.code("produce", w.clients[0].produce(13, -1, "t", w.topicID, b.Build()).ErrorCode, nil)
	w.set("local.retention.ms=3000")
	w.wait(2 * time.Second)
	if w.listed(-4) != 0 {
		t.Error("the record has left the disk too early")
	}
	w.until("it leaves the disk", func() bool { return w.listed(-4) == 1 })
}

func TestCopyQuotaHoldsAcrossPartitionsAndBeyondItsWindow(t *testing.T) {
	w := newTieredWorld(t, 1, "remote.log.manager.copy.max.bytes.per.second=100")
	for partition := range int32(2) {
		req := produceRequest(13, -1, "t", w.topicID, partition, plain(strings.Repeat(".", 5000)))
		resp := ask[*kmsg.ProduceResponse](w.clients[0], req)
		w.code("produce", resp.Topics[0].Partitions[0].ErrorCode, nil)
	}
	w.set("local.retention.bytes=0")
	for _, want := range []int{1, 2} {
		if w.wait(30 * time.Second); len(w.logKeys()) != want {
			t.Errorf("the store has %v, want %d segments", w.logKeys(), want)
		}
	}
}

func TestEmptyStoreIsUsedAfterAllSegmentsAreDeleted(t *testing.T) {
	w := newTieredWorld(t, 1)
	w.fill(1)
	w.code("delete", w.clients[0].deleteRecords("t", 0, -1).ErrorCode, nil)
	w.wait(10 * time.Second)
	w.bucket.Unmount(1)
	w.restartAlone()
	w.append(5)
	w.set("local.retention.bytes=0")
	w.wait(5 * time.Second)
	if start := w.listed(-4); start != 15 {
		t.Errorf("the local log starts at %d", start)
	}
}
