package raft

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// newIsolatedLeader has the voters 0 to 4. The leader reaches only the observers 5 and 6, so it
// commits nothing.
func newIsolatedLeader(t *testing.T, real bool) (*cluster, *proc) {
	c := newDynamicCluster(t, 7, 5, 2, real)
	p := c.awaitLeader()
	c.awaitCaughtUp()
	c.run(time.Second)
	c.cutOff(p.m.id, 5, 6)
	return c, p
}

// changeNth requests the addition of the n-th observer, or the removal of the n-th follower of
// newIsolatedLeader. The code is -1 until the response comes.
func (c *cluster) changeNth(leader *proc, add bool, n int32) (code *int16) {
	id := (leader.m.id + 1 + n) % 5
	if add {
		id = 5 + n
	}
	code = new(int16(-1))
	c.change(add, id, func(got int16) { *code = got })
	c.run(100 * time.Millisecond)
	return code
}

// Voter sets that differ by two voters can have disjoint majorities.
func TestNoChangeBeginsWhileOneThatTimedOutIsUncommitted(t *testing.T) {
	for _, firstAdds := range []bool{true, false} {
		for _, secondAdds := range []bool{true, false} {
			c, p := newIsolatedLeader(t, false)
			c.cutOff((p.m.id+1)%5, (p.m.id+2)%5) // no successor is elected
			first := c.changeNth(p, firstAdds, 0)
			c.await("timeout", func() bool { return *first >= 0 })
			voters := idsOf(p.raft.Voters())
			if *first != kerr.RequestTimedOut.Code || len(voters) == 5 {
				t.Fatalf("the first change: error %d, voters %v", *first, voters)
			}
			second := c.changeNth(p, secondAdds, 1)
			got := idsOf(p.raft.Voters())
			if *second != kerr.RequestTimedOut.Code || !slices.Equal(got, voters) {
				t.Errorf("adds %t, then %t: error %d, voters %v, want %v",
					firstAdds, secondAdds, *second, got, voters)
			}
		}
	}
}

// The next leader truncates the change, and the node restarts from its snapshot.
func TestSnapshotHasNoUncommittedVoterChange(t *testing.T) {
	for _, real := range []bool{false, true} {
		for _, add := range []bool{true, false} {
			c, p := newIsolatedLeader(t, real)
			c.changeNth(p, add, 0)
			p.m.node.Post(p.takeSnapshot)
			c.await("snapshot", func() bool { return p.raft.LatestSnapshot().EndOffset == p.next })
			if len(p.raft.Voters()) == 5 {
				t.Fatal("the change is not in the log")
			}
			c.await("successor", func() bool { n := c.leader(); return n != nil && n != p })
			c.heal()
			c.awaitCaughtUp()
			p.m.stop(false)
			p.m.start(0)
			c.awaitCaughtUp()
			if got := idsOf(p.m.proc.raft.Voters()); !slices.Equal(got, []int32{0, 1, 2, 3, 4}) {
				t.Errorf("add %t: the voters are %v after a restart", add, got)
			}
		}
	}
}
