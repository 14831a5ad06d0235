package client

import (
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file is the group admin's members, one for each protocol.

// scratchMember is the only member of a consumer, share or streams group. It reads nothing.
type scratchMember struct {
	heartbeater
	assigned      []coordlog.Unit
	joined        func() // is called once
	topicID       [16]byte
	hasShareState bool // a request has initialized partition 0 of that topic
}

func (m *scratchMember) owned() []coordlog.Unit { return m.assigned }

func (m *scratchMember) disown() { m.assigned = nil }

func (m *scratchMember) onHeartbeat(_ scheduler.Instant, resp heartbeatResponse, _ bool) {
	if resp.assigns {
		m.assigned = resp.assignment
	}
	if joined := m.joined; joined != nil {
		m.joined = nil
		joined()
	}
}

func (m *scratchMember) onInterval() {}

// heartbeatSteps returns the steps in which a member of a protocol joins and leaves.
func (g *scratchGroup) heartbeatSteps(p heartbeatProtocol) (join, leave step) {
	as := g.admin.groupClient(g.groupID)
	g.member = &scratchMember{}
	g.member.heartbeater = heartbeater{
		groupClient: &as, protocol: p, assignee: g.member, interval: threadPause,
	}
	join = func(next func()) {
		g.member.joined = next
		g.member.enter()
	}
	return join, func(next func()) {
		g.member.leave()
		next()
	}
}

func (g *scratchGroup) consumerLife() []step {
	topics := []string{g.partition().Topic}
	return g.offsetsLife(g.heartbeatSteps(&consumerProtocol{topics: topics, rebalance: time.Minute}))
}

func (g *scratchGroup) streamsLife() []step {
	p := &streamsProtocol{process: g.client.Name, subtopologies: g.drawTopology()}
	return g.offsetsLife(g.heartbeatSteps(p))
}

// drawTopology returns a topology that reads the first topic. Some cannot run: a source topic is
// missing, or joined topics have different numbers of partitions.
func (g *scratchGroup) drawTopology() []subtopology {
	const repartition = "scratch-repartition"
	first := subtopology{SubtopologyID: "0", SourceTopics: []string{g.partition().Topic}}
	last := g.client.topics[len(g.client.topics)-1].name
	switch g.client.rand.IntN(4) {
	case 0:
		first.SourceTopics = append(first.SourceTopics, "absent")
	case 1:
		if last != g.partition().Topic {
			first.SourceTopics = append(first.SourceTopics, last)
			first.CopartitionGroups = []copartitionGroup{{SourceTopics: []int16{0, 1}}}
		}
	case 2: // the coordinator derives the partitions of a repartition topic that is joined
		first.RepartitionSinkTopics = []string{repartition}
		copies := int16(min(len(g.client.brokers), 3))
		return []subtopology{first, {
			SubtopologyID: "1", SourceTopics: []string{last},
			RepartitionSourceTopics: []kmsg.TopicInfo{{Topic: repartition, ReplicationFactor: copies}},
			CopartitionGroups: []copartitionGroup{
				{SourceTopics: []int16{0}, RepartitionSourceTopics: []int16{0}},
			},
		}}
	}
	return []subtopology{first}
}

func (g *scratchGroup) shareLife() []step {
	join, leave := g.heartbeatSteps(&shareProtocol{[]string{g.partition().Topic}})
	inUse := g.admin.oneOf(g.alterShareOffsets, g.deleteShareOffsets, g.deleteGroup)
	return []step{
		join, inUse, leave, g.alterShareOffsets,
		g.admin.oneOf(g.alterShareOffsets, g.deleteShareOffsets), g.deleteGroup,
	}
}

func (g *scratchGroup) alterShareOffsets(next func()) {
	p, start := g.partition(), g.nextOffset()
	req := kmsg.NewPtrAlterShareGroupOffsetsRequest()
	req.GroupID, req.Topics = g.groupID, []kmsg.AlterShareGroupOffsetsRequestTopic{{
		Topic:      p.Topic,
		Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{Partition: p.Index, StartOffset: start}},
	}}
	g.request(req, func(msg kmsg.Response) int16 {
		resp := msg.(*kmsg.AlterShareGroupOffsetsResponse)
		if resp.ErrorCode != 0 {
			return resp.ErrorCode
		}
		return resp.Topics[0].Partitions[0].ErrorCode
	}, func(r *check.GroupResponse, msg kmsg.Response) {
		g.member.topicID = msg.(*kmsg.AlterShareGroupOffsetsResponse).Topics[0].TopicID
		g.member.hasShareState = true
		r.Unused()
		r.ShareStart(g.member.topicID, p.Index, start)
	}, next)
}

func (g *scratchGroup) deleteShareOffsets(next func()) {
	p := g.partition()
	req := kmsg.NewPtrDeleteShareGroupOffsetsRequest()
	req.GroupID, req.Topics = g.groupID, []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: p.Topic}}
	g.request(req, func(msg kmsg.Response) int16 {
		resp := msg.(*kmsg.DeleteShareGroupOffsetsResponse)
		if resp.ErrorCode != 0 {
			return resp.ErrorCode
		}
		return resp.Topics[0].ErrorCode
	}, func(r *check.GroupResponse, msg kmsg.Response) {
		r.Unused()
		r.ShareStart(msg.(*kmsg.DeleteShareGroupOffsetsResponse).Topics[0].TopicID, p.Index, -1)
	}, next)
}

// classicSessionMs is longer than any run, so the member stays until it leaves.
const classicSessionMs = 25 * 60_000

// classicLife has a static member: a JoinGroup that is sent twice leaves no second member behind.
func (g *scratchGroup) classicLife() []step {
	return g.offsetsLife(g.joinClassic, g.leaveClassic)
}

func (g *scratchGroup) joinClassic(next func()) {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{g.partition().Topic}}
	g.instance = &g.client.Name
	req := kmsg.NewPtrJoinGroupRequest()
	req.Version, req.Group, req.InstanceID, req.ProtocolType = 5, g.groupID, g.instance, "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = classicSessionMs, classicSessionMs
	req.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: assignor, Metadata: subscription.AppendTo(nil)}}
	g.request(req, func(resp kmsg.Response) int16 {
		return resp.(*kmsg.JoinGroupResponse).ErrorCode
	}, func(_ *check.GroupResponse, msg kmsg.Response) {
		resp := msg.(*kmsg.JoinGroupResponse)
		g.id, g.generation = strings.Clone(resp.MemberID), resp.Generation
	}, func() { g.syncClassic(next) })
}

func (g *scratchGroup) syncClassic(next func()) {
	req := kmsg.NewPtrSyncGroupRequest()
	req.Version, req.Group, req.Generation = 3, g.groupID, g.generation
	req.MemberID, req.InstanceID = g.id, g.instance
	g.request(req, func(resp kmsg.Response) int16 {
		return resp.(*kmsg.SyncGroupResponse).ErrorCode
	}, func(r *check.GroupResponse, _ kmsg.Response) {
		r.Assignment(g.id, g.generation, nil)
		g.inUse = true
	}, next)
}

func (g *scratchGroup) leaveClassic(next func()) {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Version, req.Group = 3, g.groupID
	req.Members = []kmsg.LeaveGroupRequestMember{{InstanceID: g.instance}}
	g.inUse, g.id, g.instance, g.generation = false, "", nil, -1
	g.request(req, func(resp kmsg.Response) int16 {
		return resp.(*kmsg.LeaveGroupResponse).ErrorCode
	}, func(*check.GroupResponse, kmsg.Response) {}, next)
}
