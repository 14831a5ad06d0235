package coordinators

import (
	"strconv"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// member adds a question to a group coordinator. The result is valid until the next one.
func (all *questions) member(group, member string, instance *string, epoch int32) *question {
	q := question{topic: config.ConsumerOffsets, owner: group, member: member, epoch: epoch}
	if instance != nil {
		q.instance = strconv.Quote(*instance) // an empty one counts too
	}
	*all = append(*all, q)
	return &(*all)[len(*all)-1]
}

func (all *questions) groups(protocol event.GroupType, ids ...string) {
	for _, id := range ids {
		all.member(id, "", nil, -1).protocol = protocol
	}
}

// groupQuestions returns what a request asks of group coordinators.
func (c *Causes) groupQuestions(n *server, request kmsg.Request) (all questions) {
	switch r := request.(type) {
	case *kmsg.JoinGroupRequest:
		q := all.member(r.Group, r.MemberID, r.InstanceID, -1)
		q.protocol, q.joins, q.session = event.ClassicGroup, true, millis(r.SessionTimeoutMillis)
		if q.timeout = max(millis(r.RebalanceTimeoutMillis), 1); r.Version == 0 {
			q.timeout = q.session
		}
	case *kmsg.SyncGroupRequest:
		all.member(r.Group, r.MemberID, r.InstanceID, r.Generation).protocol = event.ClassicGroup
	case *kmsg.HeartbeatRequest:
		q := all.member(r.Group, r.MemberID, r.InstanceID, r.Generation)
		q.protocol, q.beats = event.ClassicGroup, true
	case *kmsg.LeaveGroupRequest:
		all.member(r.Group, r.MemberID, nil, -1)
		for _, m := range r.Members {
			all.member(r.Group, m.MemberID, m.InstanceID, -1)
		}
		for i := range all {
			all[i].protocol, all[i].leaves = event.ClassicGroup, true
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		q := all.member(r.Group, r.MemberID, r.InstanceID, r.MemberEpoch)
		c.asHeartbeat(n, q, event.ConsumerGroup, r.RebalanceTimeoutMillis)
	case *kmsg.StreamsGroupHeartbeatRequest:
		q := all.member(r.Group, r.MemberID, r.InstanceID, r.MemberEpoch)
		c.asHeartbeat(n, q, event.StreamsGroup, r.RebalanceTimeoutMillis)
	case *kmsg.ShareGroupHeartbeatRequest:
		q := all.member(r.GroupID, r.MemberID, nil, r.MemberEpoch)
		c.asHeartbeat(n, q, event.ShareGroup, -1)
	case *kmsg.OffsetCommitRequest:
		all.member(r.Group, r.MemberID, r.InstanceID, r.Generation)
	case *kmsg.TxnOffsetCommitRequest:
		all.member(r.Group, r.MemberID, r.InstanceID, r.Generation)
	case *kmsg.OffsetFetchRequest:
		if r.Version < 8 {
			all.groups(0, r.Group)
		}
		for _, g := range r.Groups {
			all.member(g.Group, text(g.MemberID), nil, g.MemberEpoch)
		}
	case *kmsg.OffsetDeleteRequest:
		all.groups(0, r.Group)
	case *kmsg.DeleteGroupsRequest:
		all.groups(0, r.Groups...)
	case *kmsg.DescribeGroupsRequest:
		all.groups(event.ClassicGroup, r.Groups...)
	case *kmsg.ConsumerGroupDescribeRequest:
		all.groups(event.ConsumerGroup, r.Groups...)
	case *kmsg.StreamsGroupDescribeRequest:
		all.groups(event.StreamsGroup, r.Groups...)
	case *kmsg.ShareGroupDescribeRequest:
		all.groups(event.ShareGroup, r.GroupIDs...)
	}
	return all
}

// asHeartbeat completes the heartbeat of a group whose session timeout is a setting.
func (c *Causes) asHeartbeat(n *server, q *question, protocol event.GroupType, timeout int32) {
	if q.protocol = protocol; timeout != -1 { // -1: unchanged
		q.timeout = max(millis(timeout), 1)
	}
	q.joins, q.leaves, q.beats = q.epoch == 0, q.epoch < 0, q.epoch >= 0
	q.session = c.sessionOf(n, q.owner, protocol)
}

// sessionOf returns the session timeout that the settings give a group's members now.
func (c *Causes) sessionOf(n *server, group string, protocol event.GroupType) time.Duration {
	key := protocol.String() + ".session.timeout.ms"
	if img := c.Inspector.Image(n.id); img != nil {
		own, _ := img.ConfigValue(metadata.ResourceGroup, group, key)
		if ms, err := strconv.ParseInt(own, 10, 64); err == nil {
			return millis(ms)
		}
	}
	return millis(c.number(n, "group."+key))
}
