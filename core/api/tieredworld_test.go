package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var tieredPartition = event.Partition{Topic: "t"}

// tieredWorld has a tiered topic "t".
type tieredWorld struct {
	*txnWorld
	values []string // of partition 0, committed
}

func newTieredWorld(t *testing.T, size int, more ...string) *tieredWorld {
	w := &tieredWorld{txnWorld: newTxnWorld(t, size, append([]string{
		"remote.log.storage.system.enable=true", "rsm.config.dir=/remote",
		"remote.log.manager.task.interval.ms=200", "remote.log.storage.request.timeout.ms=1000",
		"rlmm.config.remote.log.metadata.topic.num.partitions=2",
		"log.retention.check.interval.ms=200", "log.initial.task.delay.ms=0",
	}, more...)...)}
	w.set("remote.storage.enable=true", "retention.ms=-1")
	return w
}

func (w *tieredWorld) set(settings ...string) {
	w.Helper()
	var ops []string
	for _, s := range settings {
		ops = append(ops, "SET "+s)
	}
	r := w.leader("t", 0).alter(alteration(kmsg.ConfigResourceTypeTopic, "t", ops...))[0]
	if r.ErrorCode != 0 {
		w.Fatalf("%v: %s", settings, *r.ErrorMessage)
	}
}

func (w *tieredWorld) log(n *node) *storage.Log {
	return n.broker.Replicas().Partition(tieredPartition).Log()
}

func (w *tieredWorld) leaderNode() *node {
	return w.nodes[w.active().broker.Image().Partition(tieredPartition).Leader-1]
}

// killFollower returns once the follower has left the ISR.
func (w *tieredWorld) killFollower() *node {
	away := w.nodes[w.leaderNode().id%3]
	if away.id == 1 {
		away = w.nodes[1] // the tests read the first node's metadata
	}
	w.kill(away)
	w.wait(15 * time.Second)
	return away
}

func (w *tieredWorld) awaitFullISR() {
	w.Helper()
	w.until("all replicas are in sync", func() bool {
		return len(w.leaderNode().broker.Replicas().Partition(tieredPartition).ISR()) == len(w.nodes)
	})
}

// append produces batches of one record each, whose timestamps are their offsets.
func (w *tieredWorld) append(count int) {
	w.Helper()
	for range count {
		value := fmt.Sprint(len(w.values), strings.Repeat(".", 200))
		b := record.NewBuilder(nil, record.BatchOptions{ProducerID: -1})
		b.Append(1+w.log(w.leaderNode()).LogEndOffset(), nil, []byte(value))
		w.code("produce", w.leader("t", 0).produce(13, -1, "t", w.topicID, b.Build()).ErrorCode, nil)
		w.values = append(w.values, value)
	}
}

// offload has the brokers keep all records of partition 0 only in the store.
func (w *tieredWorld) offload() {
	w.Helper()
	log := w.log(w.leaderNode())
	w.set("local.retention.bytes=0")
	w.until("nothing is local", func() bool { return log.LocalStartOffset() == log.LogEndOffset() })
	w.wait(time.Second) // for the followers
	w.set("local.retention.bytes=-2")
	w.wait(time.Second)
}

// fill makes so many remote segments of ten records.
func (w *tieredWorld) fill(segments int) {
	w.Helper()
	for range segments {
		w.append(10)
		w.offload()
	}
}

func (w *tieredWorld) fetchAt(offset int64, isolation int8) kmsg.FetchResponseTopicPartition {
	w.Helper()
	req := fetchRequest(11, "t", [16]byte{}, 0, offset)
	req.IsolationLevel = isolation
	return ask[*kmsg.FetchResponse](w.leader("t", 0), req).Topics[0].Partitions[0]
}

// readAll reads committed records from an offset to the end, as a consumer does.
func (w *tieredWorld) readAll(offset int64) (values []string) {
	w.Helper()
	end := w.log(w.leaderNode()).LastStableOffset()
	w.until("all is read", func() bool {
		part := w.fetchAt(offset, 1)
		isAborted, list := map[int64]bool{}, part.AbortedTransactions
		slices.SortFunc(list, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
			return int(a.FirstOffset - b.FirstOffset)
		})
		for rest := part.RecordBatches; len(rest) > 0; {
			var b record.Batch
			b, rest, _ = record.Parse(rest)
			for ; len(list) > 0 && list[0].FirstOffset <= b.LastOffset(); list = list[1:] {
				isAborted[list[0].ProducerID] = true
			}
			if offset = b.NextOffset(); b.IsControl() {
				delete(isAborted, b.ProducerID())
			} else if !isAborted[b.ProducerID()] {
				b.Each(nil, func(r record.Record) error {
					values = append(values, string(r.Value))
					return nil
				})
			}
		}
		return offset >= end
	})
	return values
}

func (w *tieredWorld) expectAll() {
	w.Helper()
	if got := w.readAll(0); !slices.Equal(got, w.values) {
		w.Errorf("read %d records, want %d:\n%.8q\n%.8q", len(got), len(w.values), got, w.values)
	}
}

func (w *tieredWorld) listed(timestamp int64) int64 {
	w.Helper()
	resp := ask[*kmsg.ListOffsetsResponse](w.leader("t", 0), listOffset(11, timestamp))
	w.code(fmt.Sprint("offset of ", timestamp), resp.Topics[0].Partitions[0].ErrorCode, nil)
	return resp.Topics[0].Partitions[0].Offset
}

func (n *node) count(kind event.Kind) (count int) {
	for i := range n.remoteEvents {
		if n.remoteEvents[i].Kind == kind {
			count++
		}
	}
	return count
}

// logKeys are the keys of the log objects in the store.
func (w *tieredWorld) logKeys() []string {
	return slices.DeleteFunc(w.bucket.Keys(""), func(k string) bool {
		return !strings.HasSuffix(k, ".log")
	})
}

func (w *tieredWorld) hasOnlyMarker() bool {
	marked := len(w.bucket.Keys("lockstep-cluster-")) // the marker and the claims
	return marked > 0 && w.bucket.Len() == marked
}
