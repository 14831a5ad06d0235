package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/rules"
)

func TestAReplacedCommitRuleAloneMovesTheHighWatermark(t *testing.T) {
	c := newCluster(t, 3, nil)
	leader, allowed := c.nodes[1], int64(0)
	leader.m.env.Rules.Commit = func(rules.Log, []rules.Follower, int) int64 { return allowed }
	c.mustProduce(leader, 1, "a")
	c.mustProduce(leader, 1, "b")
	c.until("all have both", func() bool { return c.nodes[2].leo() == 2 && c.nodes[3].leo() == 2 })
	for ; allowed <= 2; allowed++ {
		if c.run(time.Second); leader.hw() != allowed {
			t.Fatalf("the high watermark is %d, and the rule returns %d", leader.hw(), allowed)
		}
	}
}
