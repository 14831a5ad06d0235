package replica

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
)

// electSurvivor makes broker 2 the leader by an unclean election.
func electSurvivor(t *testing.T) *cluster {
	c := newCluster(t, 3, nil)
	c.mustProduce(c.nodes[1], -1, "x")
	c.nodes[1].kill(false)
	c.nodes[3].kill(false)
	r := metadata.NewPartitionChange(topicID, 0)
	r.Leader, r.Isr, r.LeaderRecoveryState = 2, []int32{2}, metadata.Recovering
	c.apply(r)
	c.publish(2)
	return c
}

func TestARejectedExpansionDoesNotReplaceTheReportOfARecovery(t *testing.T) {
	c := electSurvivor(t)
	n := c.nodes[2]
	c.alter = func(
		n *testNode, req *kmsg.AlterPartitionRequest, done func(*kmsg.AlterPartitionResponse, error),
	) {
		n.loop.After(200*time.Millisecond, func() { c.answerAlter(n, req, done) })
	}
	c.until("broker 2 leads", func() bool { return n.partition().IsLeader() })
	p := n.partition()
	p.onFollowerFetch(p.lead.follower(3), c.world.Now(), n.leo(), 0, 1) // during the flush
	c.apply(&metadata.RegisterBrokerRecord{BrokerID: 3, BrokerEpoch: 2, IncarnationID: [16]byte{2}})
	c.until("the leader has recovered", func() bool { return !c.partitionImage().Recovering })
	if n.count(event.IsrRejected) != 1 {
		t.Fatal(c.describe())
	}
}

func TestASoleSurvivorReportsThatItHasRecovered(t *testing.T) {
	for _, isSuperseded := range []bool{false, true} {
		c := electSurvivor(t)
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
