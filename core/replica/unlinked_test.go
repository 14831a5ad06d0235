package replica

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
)

const firstSegment = "t-0/00000000000000000000.log"

func TestFilesRemovedUnderARunningBrokerAreWrittenAgain(t *testing.T) {
	for _, x := range []struct {
		role     string
		size, id int
	}{{"leader", 3, 1}, {"follower", 3, 2}, {"sole replica", 1, 1}} {
		for _, name := range []string{firstSegment, "t-0"} {
			t.Run(fmt.Sprint(x.role, " loses ", name), func(t *testing.T) {
				c := newCluster(t, x.size, nil)
				leader, n := c.nodes[1], c.nodes[x.id]
				c.mustProduce(leader, -1, "a", "b")
				n.disk.Lose(name)
				c.mustProduce(leader, -1, "c")
				c.run(time.Second)
				c.mustProduce(leader, -1, "d")
				if n.m.failed != nil || !n.partition().isOnline() || n.count(event.FileCorrupt) == 0 {
					t.Fatalf("role %v, %d reports, failure %v",
						n.partition().role, n.count(event.FileCorrupt), n.m.failed)
				}
				n.kill(false)
				n.start()
				c.change(n.id)
				c.publish(c.partitionImage().Replicas...)
				c.run(time.Second)
				got := c.consume(n, 0) // one segment
				got = append(got, c.consume(n, int64(len(got)))...)
				if !slices.Equal(got, []string{"a", "b", "c", "d"}) {
					t.Errorf("after a restart the log has %q", got)
				}
			})
		}
	}
}

// A roll needs the directory before any write has shown that it was removed.
func TestReplicaThatCannotRestoreItsFilesGoesOfflineAlone(t *testing.T) {
	c := newCluster(t, 3, nil)
	n := c.nodes[2]
	c.mustProduce(c.nodes[1], -1, "a")
	n.disk.Lose("t-0")
	n.loop.Post(func() { n.partition().Log().Roll() })
	c.run(time.Second)
	if p := n.partition(); p.role != Offline || n.m.failed != nil || n.logs.AnyOffline() {
		t.Fatalf("role %v, failure %v", p.role, n.m.failed)
	}
	if !n.logs.HasLost(tp, [16]byte{2}) {
		t.Error("a new topic of that name would get the old files")
	}
	n.kill(false)
	n.start()
	c.publish(n.id)
	c.run(time.Second)
	c.until("the follower has the record again", func() bool { return n.leo() == 1 })
}
