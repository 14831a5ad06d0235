package replica

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOnlyAConfirmedLeaderReturnsOffsetOutOfRange(t *testing.T) {
	depose := func(c *cluster) {
		c.change(2)
		c.publish(2, 3)
		c.until("B leads", c.nodes[2].partition().IsLeader)
	}
	for name, x := range map[string]struct {
		before, meanwhile func(*cluster)
		hasOldController  bool
		want              *kerr.Error
		within            time.Duration
	}{
		"it leads": {want: kerr.OffsetOutOfRange, within: 20 * time.Millisecond},
		"it has a successor": {
			before: depose, want: kerr.NotLeaderForPartition, within: 2 * roundTimeout,
		},
		"it learns of its successor": {
			before: depose, meanwhile: func(c *cluster) { c.publish(1) },
			want: kerr.NotLeaderForPartition, within: 20 * time.Millisecond,
		},
		"a follower is down, and the controller is no witness": {
			before: func(c *cluster) { c.nodes[3].kill(false) }, hasOldController: true,
			want: kerr.OffsetOutOfRange, within: 2 * roundTimeout,
		},
	} {
		c := newCluster(t, 3, coordinated)
		c.alter = func(
			n *testNode, _ *kmsg.AlterPartitionRequest, done func(*kmsg.AlterPartitionResponse, error),
		) {
			if x.hasOldController {
				n.loop.Post(func() { done(kmsg.NewPtrAlterPartitionResponse(), nil) })
			}
		}
		c.run(time.Second)
		if x.before != nil {
			x.before(c)
		}
		r := c.nodes[1].fetch(FetchParams{ReplicaID: -1}, NewFetchEntry(tp, 20, 1<<20))
		if x.meanwhile != nil {
			x.meanwhile(c)
		}
		if c.run(x.within); !r.done || r.ErrorCode != x.want.Code {
			t.Errorf("%s: done %v with error %d, want %s", name, r.done, r.ErrorCode, x.want.Message)
		}
	}
}

func TestAFollowerResetsOnlyAConsumerThatKnowsItsLeaderEpoch(t *testing.T) {
	c := newCluster(t, 3, coordinated)
	c.run(time.Second)
	codes := map[int32]*kerr.Error{
		noEpoch: kerr.NotLeaderForPartition, c.partitionImage().LeaderEpoch: kerr.OffsetOutOfRange,
	}
	for epoch, want := range codes {
		e := NewFetchEntry(tp, 20, 1<<20)
		e.CurrentLeaderEpoch = epoch
		r := c.mustFetch(c.nodes[2], FetchParams{ReplicaID: -1, AnyReplica: true}, e)
		if r.ErrorCode != want.Code {
			t.Errorf("epoch %d: error %d, want %s", epoch, r.ErrorCode, want.Message)
		}
	}
}

// electWhileWriting makes B the leader while it writes offset 1, which its followers have.
func electWhileWriting(t *testing.T) *cluster {
	c := newCluster(t, 3, coordinated)
	c.mustProduce(c.nodes[1], -1, "a")
	b := c.nodes[2].partition()
	c.nodes[2].disk.Freeze()
	c.mustProduce(c.nodes[1], 1, "b")
	c.until("B is writing", func() bool { return b.log.NextOffset() == 2 })
	c.change(2)
	c.publish(1, 2, 3)
	c.run(200 * time.Millisecond)
	if !b.IsLeader() || b.log.FetchableEnd() != 1 {
		t.Fatalf("B does not lead with an unwritten record: %s", c.describe())
	}
	return c
}

func TestALeaderThatStillWritesInheritedRecordsEndsARoundAtOnce(t *testing.T) {
	c := electWhileWriting(t)
	b, round := c.nodes[2].partition(), int64(0)
	c.nodes[2].loop.Post(func() { round = b.BeginRound() })
	if c.run(10 * time.Millisecond); !b.HasLedThrough(round) {
		t.Error("the followers have not confirmed the round")
	}
}

func TestALeaderThatStillWritesInheritedRecordsHasNoFollowerTruncateThem(t *testing.T) {
	c := electWhileWriting(t)
	a, b := c.nodes[1].partition(), c.nodes[2].partition()
	if end := a.log.NextOffset(); end != 2 {
		t.Errorf("A has truncated to %d", end)
	}
	var listed ListOffsetResult
	query := ListOffsetQuery{Timestamp: latestTimestamp, CurrentLeaderEpoch: noEpoch, ReplicaID: 1}
	c.nodes[2].m.ListOffset(tp, query, func(r ListOffsetResult) { listed = r })
	if listed.Offset != 2 {
		t.Errorf("B lists the end %d (%v), want 2", listed.Offset, listed.Err)
	}
	if hw := b.log.HighWatermark(); hw > 1 {
		t.Errorf("B has committed %d before its write", hw)
	}
	c.nodes[2].disk.Thaw()
	c.until("B commits the record", func() bool { return b.log.HighWatermark() == 2 })
}
