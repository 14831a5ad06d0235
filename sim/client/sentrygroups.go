package client

import (
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/internal/outage"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// addGroups adds the lanes of one partition of __consumer_offsets. Each join has its own group.
func (s *sentry) addGroups(home *partition) {
	name := func(sort string) string { return nameAt(home, "sentry-"+sort+"-", asKey) }
	busy, idle := name("busy"), name("idle")
	l := s.addLane(outage.Commit, busy)
	l.attempt = func() { l.commitOffset(home, busy, l.succeed) }
	s.addOffsetFetch(home, busy)
	s.addOffsetFetch(home, idle)

	topics := []string{s.all.schedule.Options.Topics[0].Name}
	s.addClassicJoin(home, name("classic"))
	s.addJoin(outage.ConsumerJoin, home, name("consumer"),
		&consumerProtocol{topics: topics, rebalance: time.Minute})
	s.addJoin(outage.ShareJoin, home, name("share"), &shareProtocol{topics})
	s.addJoin(outage.StreamsJoin, home, name("streams"), &streamsProtocol{
		process: schedule.Sentry, rebalance: time.Minute,
		subtopologies: []subtopology{{SubtopologyID: "0", SourceTopics: topics}},
	})
}

// commitOffset commits without a membership, as a consumer with assign() does.
func (l *lane) commitOffset(home *partition, group string, done func()) {
	p := kmsg.NewOffsetCommitRequestTopicPartition()
	p.Offset = int64(l.round)
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Version, req.Group, req.Topics = 8, group, []kmsg.OffsetCommitRequestTopic{
		{Topic: l.data.name, Partitions: []kmsg.OffsetCommitRequestTopicPartition{p}},
	}
	request(l, home, req, func(r *kmsg.OffsetCommitResponse) int16 {
		return r.Topics[0].Partitions[0].ErrorCode
	}, done)
}

// addOffsetFetch commits once, so that each response has an offset.
func (s *sentry) addOffsetFetch(home *partition, group string) {
	l := s.addLane(outage.OffsetFetch, group)
	fetch := func() {
		req := kmsg.NewPtrOffsetFetchRequest()
		req.Version, req.Group, req.RequireStable = 7, group, true
		req.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: s.data.name, Partitions: []int32{0}}}
		request(l, home, req, func(r *kmsg.OffsetFetchResponse) int16 {
			if r.ErrorCode != 0 {
				return r.ErrorCode
			}
			return r.Topics[0].Partitions[0].ErrorCode
		}, l.succeed)
	}
	l.attempt = func() {
		l.commitOffset(home, group, func() {
			l.attempt = fetch
			fetch()
		})
	}
}

// addJoin joins a group by a heartbeat, and leaves it.
func (s *sentry) addJoin(op outage.Operation, home *partition, group string, p heartbeatProtocol) {
	l := s.addLane(op, group)
	beat := func(epoch int32, done func()) {
		req := p.request(heartbeat{group: group, member: group, epoch: epoch, full: epoch == 0})
		request(l, home, req, func(r kmsg.Response) int16 { return p.response(r).code }, done)
	}
	l.attempt = func() { beat(0, func() { beat(-1, l.succeed) }) }
}

// classicLoop is a lane that joins a classic group, takes its assignment and leaves. The member is
// static, so it replaces the member of a failed attempt and need not wait for that one's session.
type classicLoop struct {
	*lane
	home          *partition
	group, member string
	generation    int32
}

func (s *sentry) addClassicJoin(home *partition, group string) {
	c := &classicLoop{lane: s.addLane(outage.ClassicJoin, group), home: home, group: group}
	c.attempt = c.join
}

func (c *classicLoop) join() {
	req := kmsg.NewPtrJoinGroupRequest()
	req.Version, req.Group, req.InstanceID, req.ProtocolType = 7, c.group, &c.group, "consumer"
	req.SessionTimeoutMillis, req.RebalanceTimeoutMillis = 45_000, 60_000
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{c.data.name}}
	req.Protocols = []kmsg.JoinGroupRequestProtocol{
		{Name: assignor, Metadata: subscription.AppendTo(nil)},
	}
	request(c.lane, c.home, req, func(r *kmsg.JoinGroupResponse) int16 {
		c.member, c.generation = strings.Clone(r.MemberID), r.Generation
		return r.ErrorCode
	}, c.sync)
}

func (c *classicLoop) sync() {
	req := kmsg.NewPtrSyncGroupRequest()
	req.Version, req.Group, req.InstanceID = 3, c.group, &c.group
	req.MemberID, req.Generation = c.member, c.generation
	given := kmsg.ConsumerMemberAssignment{
		Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: c.data.name, Partitions: []int32{0}}},
	}
	req.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{
		{MemberID: c.member, MemberAssignment: given.AppendTo(nil)},
	}
	code := func(r *kmsg.SyncGroupResponse) int16 { return r.ErrorCode }
	request(c.lane, c.home, req, code, c.leave)
}

func (c *classicLoop) leave() {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Version, req.Group = 4, c.group
	req.Members = []kmsg.LeaveGroupRequestMember{{MemberID: c.member, InstanceID: &c.group}}
	code := func(r *kmsg.LeaveGroupResponse) int16 { return r.ErrorCode }
	request(c.lane, c.home, req, code, c.succeed)
}
