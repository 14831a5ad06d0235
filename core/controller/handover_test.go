package controller

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/internal/handover"
)

// resignLeader hands over a topic's first partition, and checks the result.
func (w *world) resignLeader(topic, why string, want *kerr.Error, isr ...int32) {
	w.t.Helper()
	resp := w.alter(topic, isr, func(r *kmsg.AlterPartitionRequest) {
		handover.SetReason(&r.Topics[0].Partitions[0], why)
	})
	if code := resp.Topics[0].Partitions[0].ErrorCode; code != want.Code {
		w.t.Fatalf("hand-over to %v: got %v, want %v", isr, kerr.ErrorForCode(code), want)
	}
}

func TestALeaderHandsOverToAnotherMemberOfTheISR(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1, 2, 3, 4)
	w.topic("a", 1, 2, 3, 4)
	w.alter("a", []int32{1, 2, 3})
	for _, isr := range [][]int32{{1, 2, 3}, {2}, {2, 4}, {2, 3, 4}, {2, 2}, {}} {
		w.resignLeader("a", handover.CorruptLog, kerr.InvalidRequest, isr...)
	}
	w.resignLeader("a", handover.CorruptLog, kerr.NewLeaderElected, 2, 3)
	w.expect("a", 2, []int32{2, 3}, nil)
	w.resignLeader("a", "of a later release", kerr.NewLeaderElected, 3)
	w.expect("a", 3, []int32{3}, []int32{2})
	w.resignLeader("a", handover.CorruptLog, kerr.OperationNotAttempted)
	w.expect("a", 3, []int32{3}, []int32{2})
	if n := w.HandOvers(); n[handover.CorruptLog] != 1 || n[handover.Other] != 1 || len(n) != 3 {
		t.Errorf("counted %v", n)
	}
}

func TestASilentBrokerIsNoSuccessor(t *testing.T) {
	w := newWorld(t, nil)
	w.up(1, 2, 3)
	w.topic("a", 1, 2, 3)
	w.loop.advance(6 * time.Second)
	w.heartbeat(1)
	w.resignLeader("a", handover.CorruptLog, kerr.OperationNotAttempted, 2, 3)
	w.heartbeat(3)
	w.resignLeader("a", handover.CorruptLog, kerr.NewLeaderElected, 2, 3)
	w.expect("a", 3, []int32{2, 3}, nil)
}
