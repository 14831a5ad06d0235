package check

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type fetched = kmsg.FetchResponseTopicPartition

func (x *tieredFake) fetch(offset int64, answer fetched) {
	x.s.Fetched(x.s.Fetching(1, orders, 0, offset), 1, &answer, true, x.now)
}

func TestFetchReturnsTheBatchesOfBothTiers(t *testing.T) {
	x, _, _ := offloaded(t)
	x.fetch(1, fetched{RecordBatches: x.bytes(1, 6)})
	x.fetch(7, fetched{ErrorCode: kerr.OffsetOutOfRange.Code})
	x.fetch(1, fetched{ErrorCode: kerr.KafkaStorageError.Code})
	x.silent()
	for words, answer := range map[string]fetched{
		"offset 2, and skipped offset 1":   {RecordBatches: x.bytes(2, 4)},
		"offset 4, and skipped offset 2":   {RecordBatches: slices.Concat(x.batches[1], x.batches[4])},
		"at offset 1 that no leader wrote": {RecordBatches: at(0, 1, 21)},
		"is not the next one":              {RecordBatches: x.bytes(0, 2)},
		"OFFSET_OUT_OF_RANGE":              {ErrorCode: kerr.OffsetOutOfRange.Code},
	} {
		x, _, _ := offloaded(t)
		x.fetch(1, answer)
		x.fires("I42", "P13", "a fetch of orders-2@1", words)
	}
}

func TestFetchListsExactlyTheAbortedTransactions(t *testing.T) { // KAFKA-17801
	from := func(offset int64) []kmsg.FetchResponseTopicPartitionAbortedTransaction {
		return []kmsg.FetchResponseTopicPartitionAbortedTransaction{{ProducerID: 70, FirstOffset: offset}}
	}
	x := abortedAtThree(t)
	x.fetch(0, fetched{RecordBatches: x.bytes(0, 6), AbortedTransactions: from(1)})
	x.fetch(2, fetched{RecordBatches: x.bytes(2, 3), AbortedTransactions: from(1)})
	x.silent()
	x.fetch(0, fetched{RecordBatches: x.bytes(0, 2)})
	x.fires("I42", "P13", "the aborted record at offset 1, but not its transaction")

	x = abortedAtThree(t)
	x.fetch(4, fetched{RecordBatches: x.bytes(4, 6), AbortedTransactions: from(1)})
	x.fires("I42", "P13", "hides the committed record at offset 4")
}

func TestOnlyTheFirstBatchMayExceedTheLimitsOfAFetch(t *testing.T) { // KAFKA-19462
	x := sixRecords(t)
	size := len(x.batches[0])
	within := func(maxBytes, partitionMaxBytes int, partitions ...[]byte) {
		resp := &kmsg.FetchResponse{Topics: make([]kmsg.FetchResponseTopic, 1)}
		for _, batches := range partitions {
			resp.Topics[0].Partitions = append(resp.Topics[0].Partitions, fetched{RecordBatches: batches})
		}
		x.s.FetchedWithin(1, resp, maxBytes, partitionMaxBytes, x.now)
	}
	within(1, 1, nil, x.bytes(0, 1), nil)
	within(3*size, 2*size, x.bytes(0, 2), x.bytes(0, 1))
	x.silent()
	within(size-1, size, x.bytes(0, 1), x.bytes(0, 1))
	x.fires("I42", "P13", "broker 1 returned")
	x = sixRecords(t)
	within(9*size, size, x.bytes(0, 2))
	x.fires("I42", "P13", "broker 1 returned")
}

func TestListedOffsetsAreThoseOfBothTiers(t *testing.T) {
	for _, c := range []struct {
		timestamp int64
		answer    Listed
		wrong     string
	}{
		{Earliest, Listed{Offset: 0}, ""},
		{Earliest, Listed{Offset: 4}, "start was never beyond 0"},
		{EarliestLocal, Listed{Offset: 4}, ""},
		{EarliestLocal, Listed{Offset: 0}, "local start was at 4"},
		{LatestTiered, Listed{Offset: 3}, ""},
		{LatestTiered, Listed{Offset: 1}, "the records below 4 were copied"},
		{LatestTiered, Listed{Offset: -1}, "the records below 2 were copied"},
		{LatestTiered, Listed{Offset: 4}, "no finished remote segment has had record 4"},
		{LatestTiered, Listed{Offset: 3, Epoch: 1}, "has epoch 0, not 1"},
		{EarliestPendingUpload, Listed{Offset: 4}, ""},
		{EarliestPendingUpload, Listed{Offset: 0}, "the records below 4 were copied"},
		{EarliestPendingUpload, Listed{Offset: 5}, "no finished remote segment has had record 4"},
		{15, Listed{Offset: 1, Timestamp: 20}, ""},
		{15, Listed{Offset: 4, Timestamp: 50}, "it is record 1"},
	} {
		x, _, _ := offloaded(t)
		x.emit(1, event.Event{Kind: event.RemoteCopyFinished, Partition: orders, Len: 2})
		if x.s.Listed(x.s.Ask(1, orders, c.timestamp, false), c.answer, "c0", x.now); c.wrong == "" {
			x.silent()
		} else {
			x.fires("H3", "P3", c.wrong)
		}
	}
}

func TestListedOffsetsNeedNotCoverCopiesThatAnotherBrokerDeleted(t *testing.T) {
	for _, timestamp := range []int64{LatestTiered, EarliestPendingUpload} {
		for _, deleter := range []int32{1, 2} {
			x := sixRecords(t)
			u := x.copy(0, 2)
			x.emit(1, event.Event{Kind: event.RemoteCopyFinished, Partition: orders, Len: 2})
			x.s.Deleted(orders, 2)
			x.checkpoint(2)
			x.started(2, 2)
			u.Broker = deleter
			x.remove(u)
			x.s.found = nil
			x.s.Listed(x.s.Ask(1, orders, timestamp, false), Listed{Offset: -1}, "c0", x.now)
			if deleter == 1 {
				x.fires("H3", "P3", "the records below 2 were copied")
			} else {
				x.silent()
			}
		}
	}
}
