package oracle

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func data(offset, timestamp, producer int64) Batch {
	return encode(kmsg.RecordBatch{
		FirstOffset: offset, MaxTimestamp: timestamp, ProducerID: producer,
		FirstSequence: int32(offset), Attributes: transactionalBit,
	}, kmsg.Record{})
}

func abort(offset, timestamp, producer int64) Batch {
	return encode(kmsg.RecordBatch{
		FirstOffset: offset, MaxTimestamp: timestamp, ProducerID: producer, FirstSequence: -1,
		Attributes: transactionalBit | controlBit,
	}, kmsg.Record{Key: make([]byte, 4), Value: []byte{5: 9}})
}

// twoTransactions has producer 1 abort at offset 12, while that of producer 2 stays open.
var twoTransactions = Segment{10, slices.Concat(data(10, 50, 1), data(11, 70, 2), abort(12, 60, 1))}

func pack(values ...any) (b []byte) {
	for _, v := range values {
		b, _ = binary.Append(b, be, v)
	}
	return b
}

func expect(t *testing.T, name string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want %q", name, err, want)
	}
}

func TestOffsetAndTimeIndex(t *testing.T) {
	s, size := twoTransactions, int32(len(data(0, 0, 0)))
	expect(t, "sparse", s.CheckOffsetIndex(pack(int32(2), 2*size)), "")
	expect(t, "wrong offset", s.CheckOffsetIndex(pack(int32(2), size)), "offset 12")
	expect(t, "beyond the end", s.CheckOffsetIndex(pack(int32(3), 4*size)), "offset 13")
	expect(t, "sealed", s.CheckTimeIndex(pack(int64(70), int32(1)), false), "")
	expect(t, "active", s.CheckTimeIndex(pack(int64(50), int32(0)), true), "")
	expect(t, "not sealed", s.CheckTimeIndex(pack(int64(50), int32(0)), false), "latest is 70")
	expect(t, "no maximum", s.CheckTimeIndex(pack(int64(60), int32(2)), true), "timestamp 60")
}

func TestTxnIndex(t *testing.T) {
	entry := func(first, lastStable int64) []byte {
		return pack(int16(0), int64(1), first, int64(12), lastStable)
	}
	for _, c := range []struct {
		name  string
		from  int64
		index []byte
		want  string
	}{
		{"exact", 0, entry(10, 11), ""},
		{"missing", 0, nil, "lacks"},
		{"begins too early", 0, entry(4, 11), "from offset 4"},
		{"begins before the replay", 10, entry(4, 3), ""},
		{"begins too late", 10, entry(11, 11), "from offset 11"},
		{"ignores an open transaction", 10, entry(10, 13), "last stable offset 13"},
		{"no record replayed", 11, nil, ""},
		{"twice", 0, slices.Concat(entry(10, 11), entry(10, 11)), "does not have"},
	} {
		ps := NewProducers(c.from)
		aborts := ps.NewAborts(c.from)
		ps.Replay(twoTransactions, c.from, 13, &aborts)
		expect(t, c.name, aborts.CheckTxnIndex(c.index), c.want)
	}
	expect(t, "compacted", twoTransactions.CheckCompactedTxnIndex(entry(4, 11), 0), "")
	expect(t, "compacted, missing", twoTransactions.CheckCompactedTxnIndex(nil, 10), "lacks")
	expect(t, "repaired without a gap", twoTransactions.CheckCompactedTxnIndex(nil, 12), "lacks")
	gap := Segment{10, slices.Concat(data(10, 50, 1), abort(12, 60, 1))}
	expect(t, "gap of a repair", gap.CheckCompactedTxnIndex(nil, 12), "")
	expect(t, "gap after the repair", gap.CheckCompactedTxnIndex(nil, 11), "lacks")
}

func TestProducers(t *testing.T) {
	for _, c := range []struct {
		from   int64
		change func(p []Producer) []Producer
		want   string
	}{
		{0, func(p []Producer) []Producer { return p }, ""},
		{0, func(p []Producer) []Producer { return p[:1] }, "lacks the state of producer 2"},
		{0, func(p []Producer) []Producer { return append(p, Producer{ID: 3}) }, "has producer 3"},
		{0, func(p []Producer) []Producer { p[0].Epoch++; return p }, "the epoch"},
		{0, func(p []Producer) []Producer { p[0].Batches = nil; return p }, "last batches"},
		{0, func(p []Producer) []Producer { p[0].LastTimestamp = 50; return p }, "last timestamp"},
		{0, func(p []Producer) []Producer { p[1].CoordinatorEpoch = 4; return p }, "coordinator"},
		{0, func(p []Producer) []Producer { p[1].TxnFirstOffset = 4; return p }, "open transaction"},
		{10, func(p []Producer) []Producer { p[1].CoordinatorEpoch = 4; return p }, ""},
		{10, func(p []Producer) []Producer { p[1].TxnFirstOffset = 4; return p }, ""},
		{10, func(p []Producer) []Producer { p[0].TxnFirstOffset = 4; return p }, "open transaction"},
	} {
		ps := NewProducers(c.from)
		ps.Replay(twoTransactions, c.from, 13, &Aborts{})
		got := c.change([]Producer{
			{1, 0, 9, 60, -1, []ProducerBatch{{10, 10, 10}}},
			{2, 0, -1, 70, 11, []ProducerBatch{{11, 11, 11}}},
		})
		expect(t, c.want, ps.Check(got, func(_, _ int64) bool { return false }), c.want)
	}
}
