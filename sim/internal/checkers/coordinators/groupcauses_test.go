package coordinators

import (
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAMemberLeavesOnlyForARequest(t *testing.T) {
	for _, x := range []struct {
		req      kmsg.Request
		hasCause bool
	}{
		{&kmsg.LeaveGroupRequest{Group: "g", MemberID: "m"}, true},
		{&kmsg.LeaveGroupRequest{Group: "g", MemberID: "other"}, false},
		{&kmsg.JoinGroupRequest{Group: "g", InstanceID: new("i")}, true},
		{&kmsg.JoinGroupRequest{Group: "g", MemberID: "m"}, false},
		{&kmsg.HeartbeatRequest{Group: "g", MemberID: "m"}, false},
	} {
		var found judge.Violations
		c, s := handling(x.req, found.Add)
		c.checkLeft(s, &liveGroup{id: "g"}, &event.Event{Member: "m", Reason: event.ReasonLeft})
		if v := found.Take(); (len(v) == 0) != x.hasCause {
			t.Errorf("%+v: %v", x.req, v)
		}
	}
}

func TestAClassicGroupIsNotDeletedWhileAMemberJoins(t *testing.T) {
	const key = "\x00\x02\x00\x01g"
	record := &coordlog.Entry{Value: (&kmsg.GroupMetadataValue{}).AppendTo(nil)}
	for _, hasMember := range []bool{false, true} {
		var found judge.Violations
		c, s := handling(nil, found.Add)
		s.groups = map[string]*liveGroup{}
		c.checkGroupRecords(s, []coordlog.Change{{Key: key, New: record}})
		if hasMember {
			joined := event.Event{Kind: event.MemberJoined, GroupType: event.ClassicGroup, Member: "m"}
			c.onGroupEvent(s, s.group("g"), &joined)
		}
		c.checkGroupRecords(s, []coordlog.Change{{Key: key, Old: record}})
		if v := found.Take(); (len(v) > 0) != hasMember {
			t.Errorf("with a member: %t: %v", hasMember, v)
		}
	}
}
