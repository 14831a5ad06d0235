package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kerr"
)

// deleting is a cluster whose log ends with a committed batch at the offsets 3 to 5, and a request
// to its leader.
func deleting(t *testing.T, offset int64) (*fake, func(err error, lowWatermark int64)) {
	f := cluster(t, safe)
	f.s.ExpectDeletions(true)
	f.append(produce(0, 3, -1, -1, -1, []byte("a"), []byte("b"), []byte("c")), 1, 2, 3)
	f.commit(0, 6, 1, 2, 3)
	f.s.model.Find(1, f.s.model.Intern(orders)).ISR = []int32{1, 2, 3}
	d := f.s.Deleting(1, orders, offset)
	return f, func(err error, lowWatermark int64) {
		f.s.DeletionAnswered(d, err, lowWatermark, func(int32) bool { return true }, f.now)
	}
}

func TestLogsMayStartAtARequestedOffset(t *testing.T) {
	for offset, start := range map[int64]int64{4: 4, UpToHighWatermark: 6} {
		f, respond := deleting(t, offset)
		for id := range int32(3) {
			f.started(id+1, start)
		}
		respond(nil, start)
		f.silent()
	}
}

func TestDeleteRecordsMayNotDeleteMore(t *testing.T) {
	f, _ := deleting(t, 4)
	f.started(1, 5)
	f.fires("I35", "P1", "record orders-2@4 was deleted by broker 1")
}

func TestDeleteRecordsSucceedsOnlyWhenAllReplicasHaveDeleted(t *testing.T) {
	for moved, words := range []string{"leader's log starts at 0", "follower 2", "follower 3"} {
		f, respond := deleting(t, 4)
		for id := range int32(moved) {
			f.started(id+1, 4)
		}
		respond(nil, 4)
		f.fires("I35", "P3", words)
	}
}

func TestOffsetsUpToTheHighWatermarkAreInRange(t *testing.T) {
	f, respond := deleting(t, 7)
	respond(kerr.OffsetOutOfRange, -1)
	f.silent()
	f, respond = deleting(t, 6)
	respond(kerr.OffsetOutOfRange, -1)
	f.fires("I35", "P3", "was out of range")
}

func TestLogStartOffsetMayNotGoBack(t *testing.T) {
	f, _ := deleting(t, 4)
	f.started(1, 4)
	f.started(1, 3)
	f.fires("I35", "P3", "went back from 4 to 3")
}

func TestOnlyACleanRestartMustKeepTheLogStartOffset(t *testing.T) {
	for _, clean := range []bool{false, true} {
		f, _ := deleting(t, 4)
		f.started(1, 4)
		f.started(2, 4)
		if clean {
			f.emit(2, event.Event{Kind: event.NodeStopped})
		}
		epochs := f.logs[2][orders].epochs
		f.crash(2, false, 6)
		f.restart(2, 6, epochs...)
		if clean {
			f.fires("I35", "P3", "went back from 4 to 0 in a clean restart")
		} else {
			f.silent()
		}
	}
}

func TestLookupByTimestampFindsARecordWithinABatch(t *testing.T) {
	for offset, right := range []bool{false, true, false} {
		f := newFake(t, safe)
		f.open(1, 2, 3)
		f.elect(1, 0, 1, 2, 3)
		b, timestamps := record.NewBuilder(nil, record.BatchOptions{ProducerID: -1}), []int64{10, 20, 30}
		for _, ms := range timestamps {
			b.Append(ms, nil, []byte("m"))
		}
		f.append(b.Build(), 1, 2, 3)
		f.commit(0, 3, 1, 2, 3)
		f.s.Listed(f.s.Ask(1, orders, 15, false), Listed{Offset: int64(offset), Timestamp: timestamps[offset], Epoch: 0}, "c0", f.now)
		if right {
			f.silent()
		} else {
			f.fires("H3", "P3", "it is record 1")
		}
	}
}

func TestCompactionMayNotChangeARecord(t *testing.T) {
	for _, value := range []string{"m1", "other"} {
		f := cluster(t, Topic{RF: 3, MinISR: 2, Compact: true})
		f.emit(1, event.Event{Kind: event.BatchRetained, Partition: orders, Batch: write(0, 1, value)})
		if value == "m1" {
			f.silent()
		} else {
			f.fires("I34", "P8", "record orders-2@1 has another timestamp, key, value or header")
		}
	}
}
