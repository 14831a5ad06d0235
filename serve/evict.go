package serve

import (
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/kafka/errorreply"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Evictor is the client id of the requests with which EvictMember removes a member.
const Evictor = "lockstep"

// memberAPIs are the APIs whose requests a coordinator checks against the group's members.
var memberAPIs = []kmsg.Key{
	kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.OffsetCommit, kmsg.OffsetFetch,
	kmsg.TxnOffsetCommit, kmsg.ConsumerGroupHeartbeat, kmsg.ShareGroupHeartbeat,
	kmsg.StreamsGroupHeartbeat,
}

// evict has a request's member leave its group, and reports whether the request has a member. The
// broker gets the departure first on the same connection, and the client never sees its response.
func (s *Server) evict(f *clientFault, r *request) bool {
	all := departures(r.body())
	for _, leave := range all {
		header := errorreply.Header{CorrelationID: ^r.CorrelationID}
		r.conn.rewrites = append(r.conn.rewrites, rewrite{header: header})
		s.input(schedule.Input{
			Kind: schedule.Request, Conn: r.conn.id, Label: f.Label,
			Frame: wire.AppendRequest(nil, leave, header.CorrelationID, Evictor),
		})
	}
	return len(all) > 0
}

// departures returns the requests that remove a request's member.
func departures(req kmsg.Request) []kmsg.Request {
	switch r := req.(type) {
	case *kmsg.JoinGroupRequest:
		return leaving(r.Group, r.MemberID, leaveGroup)
	case *kmsg.SyncGroupRequest:
		return leaving(r.Group, r.MemberID, leaveGroup)
	case *kmsg.HeartbeatRequest:
		return leaving(r.Group, r.MemberID, leaveGroup)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return leaving(r.Group, ifJoined(r.MemberID, r.MemberEpoch), leaveGroup)
	case *kmsg.ShareGroupHeartbeatRequest:
		return leaving(r.GroupID, ifJoined(r.MemberID, r.MemberEpoch), leaveShareGroup)
	case *kmsg.StreamsGroupHeartbeatRequest:
		return leaving(r.Group, ifJoined(r.MemberID, r.MemberEpoch), leaveStreamsGroup)
	// The other requests do not name the group's protocol. The broker rejects the wrong departure.
	case *kmsg.OffsetCommitRequest:
		return leaving(r.Group, r.MemberID, leaveGroup, leaveStreamsGroup)
	case *kmsg.TxnOffsetCommitRequest:
		return leaving(r.Group, r.MemberID, leaveGroup, leaveStreamsGroup)
	case *kmsg.OffsetFetchRequest:
		for _, g := range r.Groups {
			if g.MemberID != nil {
				return leaving(g.Group, *g.MemberID, leaveGroup, leaveStreamsGroup)
			}
		}
	}
	return nil
}

// ifJoined returns no id for a member that only joins, or that leaves by itself.
func ifJoined(member string, epoch int32) string {
	if epoch <= 0 {
		return ""
	}
	return member
}

func leaving(group, member string, ways ...func(group, member string) kmsg.Request) []kmsg.Request {
	if member == "" {
		return nil
	}
	var all []kmsg.Request
	for _, way := range ways {
		all = append(all, way(group, member))
	}
	return all
}

// leaveGroup removes a member of the classic or the consumer protocol.
func leaveGroup(group, member string) kmsg.Request {
	members := []kmsg.LeaveGroupRequestMember{{MemberID: member}}
	return &kmsg.LeaveGroupRequest{Version: 3, Group: group, Members: members}
}

func leaveShareGroup(group, member string) kmsg.Request {
	return &kmsg.ShareGroupHeartbeatRequest{
		Version: 1, GroupID: group, MemberID: member, MemberEpoch: -1,
	}
}

func leaveStreamsGroup(group, member string) kmsg.Request {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch = group, member, -1
	return req
}
