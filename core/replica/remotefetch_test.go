package replica

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/storage"
)

// loadingStore is a remote tier whose loads never end.
type loadingStore struct{ RemoteLog }

func (loadingStore) FetchWait() time.Duration { return 5 * time.Second }

func (loadingStore) Read(storage.ReadRequest, bool) (RemoteRecords, error) {
	return RemoteRecords{}, storage.ErrPending
}

// The broker reuses the state of a fetch for later ones.
func TestOnlyAFetchOfRemoteRecordsWaitsForTheStore(t *testing.T) {
	c := newCluster(t, 1, func(cfg *Config) {
		cfg.LogConfig = func(event.Partition) storage.LogConfig {
			log := storage.DefaultLogConfig()
			log.Tiered, log.SegmentBytes, log.RetentionMs = true, 1500, -1
			return log
		}
	})
	n := c.nodes[1]
	for range 2 {
		c.mustProduce(n, acksLeader, strings.Repeat("x", 1000))
	}
	log := n.partition().Log()
	c.until("the first segment is remote", func() bool {
		log.SetCopiedUpTo(1)
		log.DeleteOldSegments(func(error) {})
		return log.LocalStartOffset() == 1
	})
	n.partition().SetRemoteLog(loadingStore{})
	for _, x := range []struct {
		offset int64
		waits  bool
	}{{0, true}, {2, false}, {1, false}, {0, true}, {2, false}} {
		got := n.fetch(FetchParams{ReplicaID: -1, MinBytes: 1}, NewFetchEntry(tp, x.offset, 1<<20))
		if c.run(time.Second); got.done == x.waits {
			t.Errorf("the fetch at offset %d has ended: %t", x.offset, got.done)
		}
		c.until("the fetch ends", func() bool { return got.done })
	}
}
