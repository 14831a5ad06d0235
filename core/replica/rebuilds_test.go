package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
)

func TestRebuildsWaitUntilEarlierOnesAreWritten(t *testing.T) {
	c := newCluster(t, 1, func(cfg *Config) {
		cfg.LogConfig = func(event.Partition) storage.LogConfig {
			c := storage.DefaultLogConfig()
			c.Produce = record.ProduceRules{Recompress: true, Codec: record.Gzip, Compacted: true}
			return c
		}
	})
	a := c.nodes[1]
	a.m.env.Memory.Rebuilt = 1
	r := &a.m.rebuilds
	for round, isCompacted := range []bool{true, false} { // the first round is rejected: no keys
		a.partition().log.ProduceRules().Compacted = isCompacted
		first, second := a.produce(acksAll, "m1"), a.produce(acksAll, "m2")
		a.loop.Post(func() {
			if len(r.waiting) != 1 {
				t.Errorf("%d rebuilds wait", len(r.waiting))
			}
		})
		c.run(time.Second)
		if !first.done || !second.done || a.leo() != int64(2*round) || r.reserved != 0 {
			t.Errorf("%+v, %+v, %d bytes are reserved; %s", first, second, r.reserved, c.describe())
		}
	}
}
