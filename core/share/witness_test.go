package share

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/barrier"
	"github.com/lockstep/lockstep/core/metadata"
)

// witness is the controller of a rig whose partition 0 has a silent follower in its ISR.
type witness struct {
	isCutOff bool
	requests int
}

func (r *rig) silenceFollower() *witness {
	w := &witness{}
	r.OnBarrier = func(done func(*kmsg.AlterPartitionResponse, error)) {
		w.requests++
		resp := kmsg.NewPtrAlterPartitionResponse()
		if barrier.SetOffset(resp, 0); w.isCutOff {
			resp.ErrorCode = kerr.NotController.Code
		}
		r.Loop.Defer(func() { done(resp, nil) })
	}
	change := metadata.NewPartitionChange(topicID, 0)
	change.Isr = []int32{1, 2}
	r.Apply(change)
	return w
}

func TestALeaderWithoutAWitnessDeliversNothing(t *testing.T) {
	r := newRig(t)
	r.produce(key0, 3)
	w := r.silenceFollower()
	w.isCutOff = true
	got := r.fetch("a")
	r.expect("during the round", got, "waits")
	r.Run(time.Second)
	r.expect("after the round", got, nameOf(kerr.NotLeaderForPartition))

	w.isCutOff = false
	got = r.fetch("a")
	r.Run(200 * time.Millisecond)
	r.expect("with a witness", got, "0-2#1")
}

func TestAnEmptyFetchNeedsNoWitness(t *testing.T) {
	r := newRig(t)
	w := r.silenceFollower()
	r.expect("no records", r.fetch("a"), "")
	if r.Run(time.Second); w.requests > 0 {
		t.Errorf("the broker has requested %d barriers", w.requests)
	}
}

func TestAFastPartitionDoesNotStarveOneWithALateWitness(t *testing.T) {
	r := newRig(t)
	r.expect("no records", r.fetch("a", names(key0, key1)), "")
	r.produce(key0, 3)
	r.produce(key1, 2)
	r.silenceFollower()
	got := r.fetch("a", names(key0, key1))
	r.Run(200 * time.Millisecond)
	r.expect("both partitions", got, "p1:0-1#1 0-2#1")
}
