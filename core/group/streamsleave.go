package group

import (
	"fmt"

	"github.com/lockstep/lockstep/core/coordinator"
	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsLeave takes a member out of its group, or, if it is static and will be back, keeps its
// place until its session ends.
func (m *machine) streamsLeave(
	req *kmsg.StreamsGroupHeartbeatRequest, committed func(error),
) (*kmsg.StreamsGroupHeartbeatResponse, error) {
	c := m.streams(req.Group)
	if c == nil {
		return nil, refusal{kerr.GroupIDNotFound, fmt.Sprintf("there is no streams group %q", req.Group)}
	}
	mb, err := c.leaving(req.MemberID, req.InstanceID)
	if err != nil {
		return nil, err
	}
	if req.ShutdownApplication && c.shutdownBy == "" {
		c.shutdownBy = mb.id
	}
	if req.MemberEpoch == leaveStaticEpoch {
		err = m.log.Append([]coordinator.Record{c.currentRecord(mb.away())}, committed)
	} else {
		err = c.remove(mb.id, event.ReasonLeft, committed)
	}
	if err != nil {
		return nil, appendError(err)
	}
	if req.MemberEpoch == leaveStaticEpoch {
		c.report().removed(mb.id, event.ReasonAway)
	}
	resp := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	resp.MemberID, resp.MemberEpoch = req.MemberID, req.MemberEpoch
	resp.Status = []kmsg.StreamsGroupHeartbeatResponseStatus{}
	return resp, nil
}

// leaving is the member that says that it leaves.
func (c *streamsGroup) leaving(id string, instanceID *string) (mb *streamsMember, err error) {
	if instanceID == nil {
		return c.dynamicMember(id, false)
	}
	mb, _, err = c.staticMemberFor(id, *instanceID, false)
	return mb, err
}
