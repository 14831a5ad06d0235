package api_test

import (
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/disk/simstore"
)

func TestLargestTimestampIsFoundInEitherTier(t *testing.T) {
	w := newTieredWorld(t, 1)
	produce := func(timestamps ...int64) {
		for _, timestamp := range timestamps {
			b := record.NewBuilder(nil, record.BatchOptions{ProducerID: -1})
			b.Append(timestamp, nil, []byte("a"))
			w.code("produce", w.clients[0].produce(13, -1, "t", w.topicID, b.Build()).ErrorCode, nil)
		}
	}
	expect := func(when string, want int64) {
		t.Helper()
		if got := w.listed(-3); got != want {
			t.Errorf("%s: offset %d, want %d", when, got, want)
		}
	}
	produce(10, 900, 20, 500, 30)
	w.offload()
	expect("nothing is local", 1)
	produce(40, 500)
	expect("local records are older", 1)
	w.code("delete", w.clients[0].deleteRecords("t", 0, 2).ErrorCode, nil)
	expect("the latest record is deleted", 3)
	produce(600)
	expect("a local record is later than the remaining ones", 7)
	produce(1000, 50)
	w.bucket.Inject(simstore.Fault{Kind: simstore.Hang})
	expect("a local record is the latest, and the store hangs", 8)
}
