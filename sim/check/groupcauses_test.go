package check

import (
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/twmb/franz-go/pkg/kbin"
)

// regexMemberOf subscribes to no topic by name.
func regexMemberOf(id, regex string) coordinator.Record {
	v := kbin.AppendCompactString([]byte{0, 0, 0, 0, 1, 1, 1}, regex)
	return coordinator.Record{Key: groupKey(5, id), Value: append(v, 0, 0, 0, 0, 0, 0)}
}

func regexOf(regex string, topics ...string) coordinator.Record {
	v := kbin.AppendCompactArrayLen([]byte{0, 0}, len(topics))
	for _, topic := range topics {
		v = kbin.AppendCompactString(v, topic)
	}
	return coordinator.Record{Key: groupKey(16, regex), Value: v}
}

func TestAnotherRegexRaisesTheGroupEpochOnceItIsResolved(t *testing.T) {
	const stale = "a subscribes to other topics"
	l := newInternalLog(t, offsetsHome.Topic)
	l.write(regexMemberOf("a", "o.*"), regexOf("o.*", orders.Topic), groupEpoch(2))
	l.reports("")
	l.write(regexMemberOf("a", ""))
	l.reports(stale)
	l.write(regexMemberOf("a", "o.*"), groupEpoch(3))
	l.write(regexMemberOf("a", "x"))
	l.reports("")
	l.write(regexOf("x"))
	l.reports(stale)
}

func TestRejectionBecauseOfMembersNeedsOne(t *testing.T) {
	l := consumerGroup(t)
	l.response(1).Used()
	l.reports("")
	l.write(deleted(currentOf("a", 0)), deleted(targetOf("a")), deleted(memberOf("a")), groupEpoch(3),
		epochOf(6, 3))
	l.response(1).Used()
	l.reports("it has members")
}

func TestShutdownRequestHoldsUntilTheNextLoad(t *testing.T) {
	l := newInternalLog(t, offsetsHome.Topic)
	requested := l.now
	l.response(1).Shutdown(1, requested, true)
	l.reports("")
	l.response(1).Shutdown(1, requested, false)
	l.reports("keeps running")
	l.send(event.CoordinatorLoaded, l.end())
	l.response(1).Shutdown(1, requested, false)
	l.reports("")
}

func TestOffsetDoesNotExpireDuringARebalance(t *testing.T) {
	l := consumerGroup(t)
	l.response(1).Rebalanced(orders, 7, 7)
	l.response(1).Rebalanced(orders, -1, -1)
	l.reports("")
	l.response(1).Rebalanced(orders, 7, -1)
	l.reports("while group g0 was rebalancing")
	l.emit(1, event.Event{Kind: event.GroupDeleted, Group: "g0"}) // before its member joined
	l.response(1).Rebalanced(orders, 7, -1)
	l.reports("")
	l.write(offsetOf(orders, 8, "m")) // the deletion was before this commit
	l.response(1).Rebalanced(orders, 8, -1)
	l.reports("while group g0 was rebalancing")
	l.emit(2, event.Event{Kind: event.GroupDeleted, Group: "g0"}) // by another broker
	l.response(1).Rebalanced(orders, 8, -1)
	l.reports("while group g0 was rebalancing")
}

func TestAddedSharePartitionHasAStartOffset(t *testing.T) {
	for _, c := range []struct {
		readySince int32
		start      int64
		want       string
	}{{0, -1, "without a start offset"}, {0, 0, ""}, {1, -1, ""}} {
		l := newInternalLog(t, config.ShareGroupState)
		l.s.WatchGroup("g0", 1e9)
		g := l.s.coordinators.CoordinatorLog(l.s.model.Intern(event.Partition{Topic: config.ConsumerOffsets})).Group("g0")
		g.Epoch, g.Ready = c.readySince, []coordlog.Unit{{Name: string(ordersID[:]), Index: 1}}
		g.NoteReady()
		l.write(shareRecord(0, c.start, 5, coordlog.Available, 1))
		l.reports(c.want)
	}
}
