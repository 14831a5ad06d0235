package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
)

// at is a batch of one record with a time, in ms.
func at(epoch int32, base, ms int64) record.Batch {
	b := record.NewBuilder(nil, record.BatchOptions{BaseOffset: base, LeaderEpoch: epoch, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1, BaseTimestamp: ms})
	b.Append(ms, nil, []byte("x"))
	return b.Build()
}

func TestRecordThatALeaderAcknowledgesAloneIsWhereItSays(t *testing.T) {
	f := cluster(t, safe)
	b := write(0, 3, "m3")
	f.append(b, 1)
	f.s.Placed(1, orders, 3, b.CRC(), 0, f.now)
	f.silent()
	f.elect(2, 1, 2, 3)
	f.truncate(1, 3) // it is lost with its leader, and was there all the same
	f.s.Placed(1, orders, 3, b.CRC(), 0, f.now)
	f.silent()
	f.s.Placed(2, orders, 3, b.CRC(), 0, f.now)
	f.fires("H3", "P3", "record orders-2@3 was acknowledged to producer 0 with acks=1, and broker 2 never wrote it there")
}

func TestRecordIsWrittenBeforeItIsAcknowledged(t *testing.T) {
	f := cluster(t, safe)
	b := write(0, 3, "m3")
	f.emit(1, event.Event{Kind: event.Appended, Partition: orders, Peer: -1, Epoch: 0, Offset: 3, Len: 1, Batch: b})
	f.s.Placed(1, orders, 3, b.CRC(), 0, f.now)
	f.fires("H3", "P3", "before leader 1 had written it")
}

// listing asks leader 1 of a log with the times 10, 30, 20, 30 and 40, of which the last is not committed.
func listing(t *testing.T, timestamp int64, a Listed) *fake {
	f := newFake(t, safe)
	f.open(1, 2, 3)
	f.elect(1, 0, 1, 2, 3)
	for i, ms := range []int64{10, 30, 20, 30, 40} {
		f.append(at(0, int64(i), ms), 1, 2, 3)
	}
	f.commit(0, 4, 1, 2, 3)
	q := f.s.Ask(1, orders, timestamp, false)
	f.s.Listed(q, a, "c0", f.now)
	return f
}

func TestOffsetsThatAreListedAreThoseOfTheLog(t *testing.T) {
	for _, right := range []struct {
		timestamp int64
		answer    Listed
	}{
		{Latest, Listed{Offset: 4, Timestamp: -1, Epoch: 0}},
		{Earliest, Listed{Offset: 0, Timestamp: -1, Epoch: 0}},
		{EarliestLocal, Listed{Offset: 0, Timestamp: -1, Epoch: 0}},
		{0, Listed{Offset: 0, Timestamp: 10, Epoch: 0}},
		{11, Listed{Offset: 1, Timestamp: 30, Epoch: 0}},
		{30, Listed{Offset: 1, Timestamp: 30, Epoch: 0}},
		{31, Listed{Offset: -1, Timestamp: -1, Epoch: -1}},
		{41, Listed{Offset: -1, Timestamp: -1, Epoch: -1}},
		{MaxTimestamp, Listed{Offset: -1, Timestamp: -1, Epoch: -1}}, // it is not committed
	} {
		listing(t, right.timestamp, right.answer).silent()
	}
	for _, wrong := range []struct {
		timestamp int64
		answer    Listed
		words     string
	}{
		{Latest, Listed{Offset: 3, Timestamp: -1, Epoch: 0}, "c0 requested the end of orders-2 and received offset 3, though the log's end was at 4 or beyond"},
		{Latest, Listed{Offset: 5, Timestamp: -1, Epoch: 0}, "the log's end was never beyond 4"},
		{Earliest, Listed{Offset: 1, Timestamp: -1, Epoch: 0}, "the log's start was never beyond 0"},
		{11, Listed{Offset: 3, Timestamp: 30, Epoch: 0}, "it is record 1"},
		{11, Listed{Offset: 1, Timestamp: 20, Epoch: 0}, "that record has timestamp 30 and epoch 0"},
		{11, Listed{Offset: -1, Timestamp: -1, Epoch: -1}, "record 1 matches"},
		{31, Listed{Offset: 4, Timestamp: 40, Epoch: 0}, "no consumer may read beyond 4"},
		{MaxTimestamp, Listed{Offset: 1, Timestamp: 30, Epoch: 0}, "it is record 4"},
	} {
		listing(t, wrong.timestamp, wrong.answer).fires("H3", "P3", wrong.words)
	}
}

// KIP-207: what the last leader had committed is there, though the new one may not know yet that it is committed.
func TestNewLeaderListsNoEndBelowItsFirstRecord(t *testing.T) {
	f := cluster(t, safe)
	f.logs[2][orders].hw = 1
	f.elect(2, 1, 2, 3)
	q := f.s.Ask(2, orders, Latest, false)
	f.s.Listed(q, Listed{Offset: 1, Timestamp: -1, Epoch: 1}, "c0", f.now)
	f.fires("H3", "P3", "received offset 1")
}
