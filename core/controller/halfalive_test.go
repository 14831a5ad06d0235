package controller

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/internal/handover"
	"github.com/lockstep/lockstep/core/metadata"
)

// ward is a cluster whose brokers send a heartbeat each second, with the state of their disks.
type ward struct {
	*world
	disks   []handover.DiskState // by broker
	demoted map[int32]bool       // according to the last responses
}

func newWard(t *testing.T, brokers int32) *ward {
	w := &ward{disks: make([]handover.DiskState, brokers+1), demoted: map[int32]bool{}}
	w.world = newWorld(t, func(c *Config) {
		c.FastFailover.Enabled, c.LeaderRebalanceInterval = true, time.Second
	})
	for id := int32(1); id <= brokers; id++ {
		w.up(id)
	}
	w.topic("a", 1, 2, 3)
	return w
}

// eachSecond lets some time pass, and has the brokers send their heartbeats each second.
func (w *world) eachSecond(d time.Duration, heartbeats func()) {
	for range d / time.Second {
		w.loop.advance(time.Second)
		w.commit()
		heartbeats()
	}
}

func (w *ward) pass(d time.Duration) {
	w.eachSecond(d, func() {
		for id := int32(len(w.disks)) - 1; id > 0; id-- {
			w.demoted[id] = handover.IsDemoted(w.heartbeat(id, func(r *kmsg.BrokerHeartbeatRequest) {
				handover.SetDisk(r, w.disks[id], "the fsync of a file")
			}))
		}
	})
}

func (w *ward) expectFenced(id int32, fenced, demoted bool) {
	w.t.Helper()
	if got := w.committed.Broker(id).Fenced; got != fenced || w.demoted[id] != demoted {
		w.t.Fatalf("broker %d: fenced %v, demoted %v", id, got, w.demoted[id])
	}
}

func TestABrokerIsFencedWhileItsDiskHangsAndLeadsAgainLater(t *testing.T) {
	w := newWard(t, 3)
	w.disks[1] = handover.Stalled
	w.pass(2 * time.Second)
	w.expectFenced(1, false, false)
	w.disks[1] = handover.Hanging
	w.pass(time.Minute)
	w.expectFenced(1, true, true)
	w.expect("a", 2, []int32{2, 3}, nil)
	w.disks[1] = handover.Working
	w.pass(time.Second)
	w.expectFenced(1, false, false)
	w.alter("a", []int32{1, 2, 3})
	w.pass(4 * time.Minute)
	w.expect("a", 2, []int32{1, 2, 3}, nil)
	w.pass(2 * time.Minute)
	w.expect("a", 1, []int32{1, 2, 3}, nil)
}

func TestANewControllerKeepsABrokerWithAHangingDiskFenced(t *testing.T) {
	w := newWard(t, 3)
	w.disks[1] = handover.Hanging
	w.pass(time.Second)
	w.failOver(2)
	w.pass(time.Minute)
	w.expectFenced(1, true, true)
}

func TestADemotedBrokerKeepsWhatNoOtherCanLead(t *testing.T) {
	w := newWard(t, 5)
	w.topic("single", 1)
	w.topic("pair", 1, 4)
	w.disks[1], w.disks[4] = handover.Hanging, handover.Stalled
	w.pass(time.Second)
	w.expectFenced(1, false, true)
	w.expect("a", 2, []int32{2, 3}, nil)
	w.expect("single", 1, []int32{1}, nil)
	w.expect("pair", 1, []int32{1, 4}, nil)
	w.disks[4] = handover.Working
	w.pass(time.Second)
	w.expect("pair", 4, []int32{4}, []int32{1})
}

func TestADemotedBrokerReturnsForAPartitionWithoutALeader(t *testing.T) {
	w := newWard(t, 3)
	w.topic("pair", 1, 3)
	w.disks[1] = handover.Hanging
	w.pass(time.Second)
	w.disks = w.disks[:3] // broker 3 dies
	w.pass(11 * time.Second)
	if p := w.partition("pair"); p.Leader == metadata.NoLeader {
		t.Errorf("no leader: ISR %v, ELR %v", p.ISR, p.ELR)
	}
}

func TestABrokerThatALeaderlessPartitionKeepsUnfencedDoesNotFlap(t *testing.T) {
	w := newWard(t, 5)
	w.topic("b", 4, 5, 1)
	w.disks[1] = handover.Hanging
	w.pass(time.Second)
	w.disks = w.disks[:4] // brokers 4 and 5 die
	w.pass(20 * time.Second)
	before := w.count(event.BrokerFenced)
	w.pass(20 * time.Second)
	if p, n := w.partition("b"), w.count(event.BrokerFenced); p.Leader >= 0 || n != before {
		t.Errorf("leader %d; %d more fences", p.Leader, n-before)
	}
}

func TestADemotionOutlastsTheBrokersSession(t *testing.T) {
	w := newWard(t, 4)
	w.topic("b", 4, 2, 3)
	w.disks[4] = handover.Hanging
	w.pass(time.Second)
	w.disks = w.disks[:4]
	w.pass(20 * time.Second)
	w.disks = append(w.disks, handover.Working)
	w.pass(time.Second)
	w.alter("b", []int32{2, 3, 4})
	w.pass(4 * time.Minute)
	if leader := w.partition("b").Leader; leader != 2 {
		t.Errorf("broker %d leads again at once", leader)
	}
}

func TestNoBrokerIsDemotedWhileMostDisksStall(t *testing.T) {
	w := newWard(t, 3)
	w.disks[1], w.disks[2] = handover.Hanging, handover.Stalled
	w.pass(time.Minute)
	w.expect("a", 1, []int32{1, 2, 3}, nil)
	if n := w.count(event.HandOverWithheld); n != 1 {
		t.Errorf("the reason is logged %d times", n)
	}
}

func TestBrokersAreDemotedASessionApart(t *testing.T) {
	w := newWard(t, 5)
	w.disks[1], w.disks[4] = handover.Hanging, handover.Hanging
	w.pass(8 * time.Second)
	w.expectFenced(4, true, true)
	w.expectFenced(1, false, false)
	w.pass(3 * time.Second)
	w.expectFenced(1, true, true)
}

func TestEachShortDemotionDoublesThePause(t *testing.T) {
	w := newWard(t, 3)
	w.disks[3] = handover.Hanging
	w.pass(time.Second)
	for _, pause := range []time.Duration{time.Minute, 2 * time.Minute, 4 * time.Minute} {
		w.expectFenced(3, true, true)
		w.disks[3] = handover.Working
		w.pass(time.Second)
		w.disks[3] = handover.Hanging
		w.pass(pause - time.Second)
		w.expectFenced(3, false, false)
		w.pass(time.Second)
	}
}
