package core

import (
	"testing"
	"time"
)

func TestAFullDiskEndsTheEpochOnlyOfALeaderThatHasOtherVoters(t *testing.T) {
	for _, c := range []struct {
		voters, afterLeader int32 // the disk of that node fills
		moves               bool
	}{{3, 0, true}, {3, 1, false}, {1, 0, false}} {
		w := startVoters(t, int(c.voters))
		nodes := w.nodes
		leader, epoch := nodes[0].quorum.LeaderAndEpoch()
		full := nodes[(leader+c.afterLeader)%c.voters]
		full.env.Loop.AfterFunc(0, full.onFullDisk)
		w.run(5 * time.Second)
		now, later := full.quorum.LeaderAndEpoch()
		if now < 0 || (now != leader) != c.moves || (later != epoch) != c.moves {
			t.Errorf("%+v: node %d led epoch %d, and node %d leads %d", c, leader, epoch, now, later)
		}
	}
}
