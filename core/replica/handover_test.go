package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
)

func (n *testNode) handOver() (isAsked bool) {
	n.loop.Post(func() { isAsked = n.partition().handOver(handover.CorruptLog) })
	n.c.run(time.Millisecond)
	return isAsked
}

// holdHandOvers has the controller keep each hand-over until the test calls the result.
func (c *cluster) holdHandOvers() (respond func(*kerr.Error)) {
	var held func(*kerr.Error)
	c.alter = func(
		n *testNode, req *kmsg.AlterPartitionRequest, done func(*kmsg.AlterPartitionResponse, error),
	) {
		if handover.Reason(&req.Topics[0].Partitions[0]) == "" {
			c.answerAlter(n, req, done)
			return
		}
		held = func(err *kerr.Error) {
			resp := &kmsg.AlterPartitionResponse{Topics: []kmsg.AlterPartitionResponseTopic{{
				TopidID:    topicID,
				Partitions: []kmsg.AlterPartitionResponseTopicPartition{{ErrorCode: err.Code}},
			}}}
			n.loop.Post(func() { done(resp, nil) })
		}
	}
	return func(err *kerr.Error) {
		held(err)
		c.run(time.Millisecond)
	}
}

func TestAPendingHandOverStillWaitsForTheWholeISR(t *testing.T) {
	c := newCluster(t, 3, nil)
	a, respond := c.nodes[1], c.holdHandOvers()
	c.mustProduce(a, -1, "x")
	if c.nodes[2].handOver() || !a.handOver() || a.handOver() {
		t.Fatal("only the leader may hand over, and only once at a time")
	}
	c.mustProduce(a, -1, "y")
	c.nodes[3].kill(false)
	a.produce(-1, "z")
	respond(kerr.NewLeaderElected)
	c.run(time.Second)
	if a.hw() != 2 || a.count(event.IsrRejected) > 0 {
		t.Fatal(c.describe())
	}
	c.change(2, 2, 3)
	c.publish(1, 2)
	c.until("the old leader follows", func() bool { return a.partition().Leader() == 2 })
}

// Apache Kafka's controller rejects an ISR without the leader.
func TestALeaderContinuesAfterARejectedHandOver(t *testing.T) {
	c := newCluster(t, 3, nil)
	a, respond := c.nodes[1], c.holdHandOvers()
	c.mustProduce(a, -1, "x")
	a.handOver()
	respond(kerr.InvalidRequest)
	if a.handOver() {
		t.Error("the leader repeats the hand-over at once")
	}
	c.nodes[3].kill(false)
	a.produce(1, "y")
	c.until("the ISR shrinks", func() bool { return slices.Equal(a.partition().ISR(), []int32{1, 2}) })
	c.publish(1, 2)
	c.mustProduce(a, -1, "z")
	if !a.handOver() {
		t.Error("the leader never repeats the hand-over")
	}
}
