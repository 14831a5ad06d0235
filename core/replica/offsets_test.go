package replica

import (
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/twmb/franz-go/pkg/kerr"
)

// The replica truncates and is elected while its disk hangs. Until it has rebuilt its producers,
// it does not know which transactions are open.
func TestNoStableOffsetIsListedWhileProducersAreRebuilt(t *testing.T) {
	c := newCluster(t, 2, func(cfg *Config) { cfg.DefaultMinISR = 1 })
	a, b := c.nodes[1], c.nodes[2]
	p := a.partition()
	idempotent := record.NewBuilder(nil, record.BatchOptions{ProducerID: 7})
	idempotent.Append(1, nil, []byte("m1"))
	if _, err := p.Append(ProduceEntry{Batch: idempotent.Build()}); err != nil {
		t.Fatal(err)
	}
	c.until("committed", func() bool { return a.hw() == 1 })
	b.kill(false)
	c.mustProduce(a, 1, "lost")
	a.disk.Freeze()
	b.start()
	c.change(2)
	c.publish(1, 2)
	c.until("1 truncates", p.Log().IsRebuilding)
	c.change(1, 1)
	c.publish(1, 2)
	c.until("1 leads", p.IsLeader)

	expect := func(timestamp int64, isReadCommitted bool, offset int64, err error) {
		t.Helper()
		q := ListOffsetQuery{
			Timestamp: timestamp, CurrentLeaderEpoch: -1, ReplicaID: consumerID,
			ReadCommitted: isReadCommitted,
		}
		var got *ListOffsetResult
		a.m.ListOffset(tp, q, func(r ListOffsetResult) { got = &r })
		c.until("listed", func() bool { return got != nil })
		if got.Offset != offset || got.Err != err {
			t.Errorf("%+v: offset %d, %v; want %d, %v", q, got.Offset, got.Err, offset, err)
		}
	}
	expect(latestTimestamp, false, 1, nil)
	expect(earliestTimestamp, true, 0, nil)
	for _, timestamp := range []int64{latestTimestamp, maxTimestamp, 1} {
		expect(timestamp, true, unknownOffset, kerr.OffsetNotAvailable)
	}
	a.disk.Thaw()
	c.until("rebuilt", func() bool { return !p.Log().IsRebuilding() })
	expect(latestTimestamp, true, 1, nil)
	expect(maxTimestamp, true, 0, nil)
	expect(1, true, 0, nil)
}
