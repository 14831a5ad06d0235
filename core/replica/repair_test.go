package replica

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/storage"
)

// The only replica restarts with a corrupt batch, whose producer then retries it.
func TestSingleReplicaRejectsOnlyWhatACorruptBatchCouldMakeWrong(t *testing.T) {
	for _, hasOwnDefaults := range []bool{false, true} {
		c := newCluster(t, 1, func(cfg *Config) {
			cfg.LogConfig = func(event.Partition) storage.LogConfig {
				log := storage.DefaultLogConfig()
				log.FlushMessages, log.RetentionMs, log.HasOwnDefaults = 1, -1, hasOwnDefaults
				return log
			}
		})
		n := c.nodes[1]
		send := func() (err error) {
			b := record.NewBuilder(nil, record.BatchOptions{LeaderEpoch: -1, ProducerID: 7})
			b.Append(1, nil, []byte("payment"))
			entries := []ProduceEntry{{Partition: tp, Batch: b.Build()}}
			n.loop.Post(func() {
				n.m.Produce(-1, time.Second, entries, nil, func(r []ProduceResult) { err = r[0].Err })
			})
			c.run(10 * time.Second)
			return err
		}
		c.mustProduce(n, -1, "a")
		if err := send(); err != nil {
			t.Fatal(err)
		}
		c.mustProduce(n, -1, "b")
		c.run(time.Minute)
		n.kill(false)
		n.disk.Overwrite(firstSegment,
			bytes.Replace(n.disk.Peek(firstSegment), []byte("payment"), []byte("paYment"), 1))
		n.start()
		c.publish(1)
		c.run(10 * time.Second)

		isRejected, isHidden := send() != nil, n.partition().log.LastStableOffset() == 0
		isLogged := slices.ContainsFunc(n.events, func(e event.Event) bool {
			return e.Kind == event.RepairFailed && strings.Contains(e.Note, "verify --cut")
		})
		if isRejected != hasOwnDefaults || isHidden != hasOwnDefaults || isLogged != hasOwnDefaults {
			t.Errorf("own defaults %t: rejects the retry %t, hides from read_committed %t, logs %t",
				hasOwnDefaults, isRejected, isHidden, isLogged)
		}
		if c.mustProduce(n, -1, "c"); !slices.Contains(c.consume(n, n.leo()-1), "c") {
			t.Errorf("own defaults %t: other clients are not served", hasOwnDefaults)
		}
	}
}
