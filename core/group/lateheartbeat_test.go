package group

import (
	"testing"
	"time"
)

// A heartbeat may arrive after its retry has succeeded. The member never sees its response, and has
// no error that would make it send a full request.

func TestShareMemberGetsTheAssignmentOfALateHeartbeat(t *testing.T) {
	w := newWorld(t, (&shareStates{}).configure)
	w.setTopic("t", 2)
	if !w.isShared("a") || !w.isShared("b") {
		t.Fatal("a member gets no partition")
	}
	old := w.share("a", 0).MemberEpoch
	w.share("b", leaveEpoch)
	w.pass(2 * time.Second)
	if late := w.share("a", old); late.MemberEpoch == old || late.Assignment == nil {
		t.Fatalf("the late heartbeat changes nothing: %+v", late)
	}
	if a := w.share("a", old).Assignment; a == nil || len(a.TopicPartitions[0].Partitions) != 2 {
		t.Errorf("the only member gets its new epoch with the assignment %+v", a)
	}
}

func TestConsumerGetsTheAssignmentOfALateHeartbeat(t *testing.T) {
	w := newWorld(t)
	w.setTopic("t", 2)
	a := w.native("a", "t").join()
	w.pass(time.Second)
	w.native("b", "t").join()
	_, a.has = a.has.split(func(p topicPartition) bool { return p.index == 0 }) // so far
	w.heartbeatOf(a.request(false))
	w.fails("a", a.beat(false), nil)
	if got := named(a.told); got != "t-0" || a.epoch != 3 {
		t.Errorf("a will read %s in epoch %d", got, a.epoch)
	}
}
