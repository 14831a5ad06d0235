package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/disk"
)

// Recovery leaves the epoch checkpoint to the background, and the metadata may come much later.
func TestLogThatFailsBeforeItIsHostedFailsItsDirectory(t *testing.T) {
	c := newCluster(t, 1, nil)
	n := c.nodes[1]
	c.mustProduce(n, 1, "a")
	n.kill(false)
	n.start()
	c.until("the logs are open", func() bool { return n.m != nil })
	if n.partition() != nil || !n.logs.Get(tp).HasDeferredEpochs() {
		t.Fatal("the partition is hosted, or its log has nothing to write")
	}
	n.disk.FailSyncs(disk.ErrIO)
	c.run(2 * time.Second)
	if n.count(event.LogDirFailed) != 1 {
		t.Error("the broker keeps using the directory")
	}
}
