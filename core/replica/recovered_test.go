package replica

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

func TestASoleSurvivorReportsThatItHasRecovered(t *testing.T) {
	for _, isSuperseded := range []bool{false, true} {
		c := newCluster(t, 3, nil)
		c.mustProduce(c.nodes[1], -1, "x")
		c.nodes[1].kill(false)
		c.nodes[3].kill(false)
		r := metadata.NewPartitionChange(topicID, 0)
		r.Leader, r.Isr, r.LeaderRecoveryState = 2, []int32{2}, metadata.Recovering
		c.apply(r)
		c.publish(2)
		proposals := 1
		if isSuperseded { // the first report names an old partition epoch
			c.change(0)
			c.run(100 * time.Millisecond)
			c.publish(2)
			proposals++
		}
		c.until("the leader has recovered", func() bool { return !c.partitionImage().Recovering })
		c.publish(2)
		c.run(time.Minute)
		if got := c.nodes[2].count(event.IsrProposed); got != proposals {
			t.Fatalf("%d proposals, want %d; %s", got, proposals, c.describe())
		}
	}
}
