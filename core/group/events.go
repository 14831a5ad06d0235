package group

import "github.com/lockstep/lockstep/core/event"

// reporter emits the events of one group. The coordinator that makes a change calls it, after the
// change is appended; Replay never does.
type reporter struct {
	sink      event.Sink
	group     string
	groupType event.GroupType
}

func (m *machine) reporter(g *Group) reporter {
	return reporter{m.coordinator.events, g.id, g.members.groupType()}
}

func (r reporter) emit(kind event.Kind, member string, why event.Reason, epoch int32, size int) {
	r.sink.Emit(&event.Event{
		Kind: kind, Group: r.group, GroupType: r.groupType, Member: member, Reason: why,
		Epoch: epoch, Len: int64(size), Peer: -1, Offset: -1,
	})
}

// joined reports a new member. replaced is the static member whose place it takes, or empty.
func (r reporter) joined(member, replaced string) {
	why := event.Reason(0)
	if replaced != "" {
		why = event.ReasonReplaced
		r.removed(replaced, why)
	}
	r.emit(event.MemberJoined, member, why, -1, 0)
}

// removed reports that a member left or expired.
func (r reporter) removed(member string, why event.Reason) {
	kind := event.MemberLeft
	switch why {
	case event.ReasonSessionTimeout, event.ReasonRebalanceTimeout, event.ReasonSyncTimeout:
		kind = event.MemberExpired
	}
	r.emit(kind, member, why, -1, 0)
}

// rebalances reports that a rebalance began. member is the one that caused it, if the reason is
// about a member.
func (r reporter) rebalances(member string, why event.Reason, epoch int32) {
	switch why {
	case event.ReasonTopics, event.ReasonSettings, event.ReasonLostAssignment:
		member = "" // its heartbeat only made the coordinator look
	}
	r.emit(event.RebalanceBegan, member, why, epoch, 0)
}

// reached reports GroupAssigned, GroupStable or GroupEmpty.
func (r reporter) reached(kind event.Kind, epoch int32, size int) { r.emit(kind, "", 0, epoch, size) }

// reportIfDeleted reports a group whose tombstones the caller has tried to append.
func (m *machine) reportIfDeleted(g *Group, why event.Reason) {
	if m.groups[g.id] != g {
		m.reporter(g).emit(event.GroupDeleted, "", why, -1, 0)
	}
}
