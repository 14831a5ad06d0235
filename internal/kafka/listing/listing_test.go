package listing

import (
	"slices"
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/internal/format/remotelog"
)

var orders = remotelog.Partition{Topic: "orders", TopicID: [16]byte{1}}

// history returns the values that start a segment and take it through some states.
func history(id byte, start, end int64, size int32, states ...remotelog.State) (values [][]byte) {
	r := remotelog.Record{Segment: remotelog.Segment{
		Partition: orders, ID: [16]byte{id}, Start: start, End: end, Size: size,
		Epochs: []remotelog.Epoch{{Start: start}},
	}}
	values = append(values, r.Marshal())
	for _, state := range states {
		r.Type, r.Segment.State = remotelog.UpdateRecord, state
		values = append(values, r.Marshal())
	}
	return values
}

func batchOf(values ...[][]byte) []byte {
	b := record.NewBuilder(nil, record.BatchOptions{ProducerID: record.NoProducerID})
	for _, value := range slices.Concat(values...) {
		b.Append(0, nil, value)
	}
	return b.Build()
}

func TestSizeCountsEachFinishedOffsetOnce(t *testing.T) {
	var l Listing
	_, err := l.Add(batchOf(
		history(1, 50, 149, 1000, remotelog.CopyFinished),
		history(2, 0, 99, 1000, remotelog.CopyFinished),
		history(3, 150, 199, 7777), // unfinished
		history(4, 200, 299, 7777, remotelog.CopyFinished, remotelog.DeleteStarted)))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range [][3]int64{{0, 300, 1500}, {20, 120, 1000}, {150, 300, 0}} {
		if got := l.Size(orders, c[0], c[1]); got != c[2] {
			t.Errorf("offsets %d to %d take %d bytes, want %d", c[0], c[1], got, c[2])
		}
	}
}

func TestLateAndUnreadableRecordsChangeNothing(t *testing.T) {
	var l Listing
	batch := batchOf(
		history(1, 0, 9, 100, remotelog.CopyFinished, remotelog.DeleteStarted),
		history(1, 0, 9, 100, remotelog.CopyFinished), [][]byte{[]byte("no record")},
		history(2, 0, 9, 100, remotelog.DeleteStarted, remotelog.CopyFinished))
	next, err := l.Add(append(batch, batch[:20]...))
	s := l.Segments(orders)
	if next != 9 || err != nil || len(s) != 2 {
		t.Fatalf("next offset %d, %d segments: %v", next, len(s), err)
	}
	if s[0].State != remotelog.DeleteStarted || !s[0].WasFinished || s[1].WasFinished {
		t.Errorf("%+v %+v", s[0], s[1])
	}
	batch[len(batch)-2]++
	if _, err := l.Add(batch); err == nil {
		t.Error("a corrupt batch is accepted")
	}
}
