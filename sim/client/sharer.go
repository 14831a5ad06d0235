package client

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/lockstep/lockstep/scheduler"
	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sharer is a member of the share group. It accepts most of what it is given; the rest it gives back, rejects, keeps for longer, or forgets. While
// faults strike it dies now and then, and another one takes its place.
type sharer struct {
	*Client
	index int
	topic *topic
	churn *rand.Rand

	heartbeats *heartbeater
	admin      groupClient // sets and describes the group's offsets
	assigned   []int32
	sessions   []*shareSession // by broker
	active     bool            // troubles happen
	verified   string          // what is missing of the last look at the group's offsets, at the end
}

const sharerBeat = 300 * time.Millisecond

func newSharer(a *Clients, i int) *sharer {
	o := &a.schedule.Options
	name := schedule.SharerName(i)
	s := &sharer{Client: newClient(a, name, schedule.SharerNode(o, i)), index: i, churn: a.world.Stream(a.schedule.Seed, "churn/"+name)}
	s.topic = s.topics[0]
	s.topics = s.topics[:1]
	s.verified = "the share group's offsets have not been checked yet"
	s.admin = groupClient{client: s.Client, groupID: schedule.ShareGroup}
	s.heartbeats = &heartbeater{
		groupClient: &groupClient{client: s.Client, groupID: schedule.ShareGroup},
		protocol:    &shareProtocol{[]string{s.topic.name}}, assignee: s, interval: sharerBeat,
	}
	return s
}

func (a *Clients) addSharers() {
	if a.shares != nil {
		a.shares.Follow(schedule.ShareGroup, a.schedule.Options.Shares.Committed > 0)
	}
	for i := range a.schedule.Options.Shares.Members {
		a.sharers = append(a.sharers, newSharer(a, i))
	}
}

// rebirth has the member be somebody who was never in the group, and has no connection.
func (s *sharer) rebirth() {
	s.heartbeats.quit()
	old := s.sessions
	s.sessions = nil
	for broker, session := range old {
		if session != nil {
			session.over = true
			s.link(int32(broker)).cut()
		}
	}
	s.heartbeats.enter()
}

// start begins the group at the start of the topic, and then the member's life.
func (s *sharer) start() {
	s.active = true
	s.refresh()
	if s.index == 0 && s.all.schedule.Options.HasDeadLetters() {
		s.readLetters()
	}
	if s.index == 0 {
		s.configure(s.begin)
	}
	if late := s.all.schedule.Options.Shares.Late; late > 0 {
		s.Loop.After(late, s.enterWhenReady)
	} else {
		s.enterWhenReady()
	}
	s.dieLater()
}

func (s *sharer) dieLater() {
	s.Loop.After(time.Duration(2+s.churn.IntN(8))*time.Second, func() {
		if !s.active {
			return
		}
		if s.heartbeats.state != out {
			s.rebirth()
		}
		s.dieLater()
	})
}

// begin has the group start at the start of every partition. Nobody joins before.
func (s *sharer) begin() {
	req := kmsg.NewPtrAlterShareGroupOffsetsRequest()
	t := kmsg.NewAlterShareGroupOffsetsRequestTopic()
	t.Topic = s.topic.name
	for _, p := range s.topic.partitions {
		t.Partitions = append(t.Partitions, kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: p.ID.Index})
	}
	req.GroupID, req.Topics = schedule.ShareGroup, append(req.Topics, t)
	s.admin.call(req, func(resp kmsg.Response) int16 {
		r := resp.(*kmsg.AlterShareGroupOffsetsResponse)
		for i := range r.Topics {
			for _, p := range r.Topics[i].Partitions {
				if p.ErrorCode != 0 {
					return p.ErrorCode
				}
			}
		}
		return r.ErrorCode
	}, func(_ exchange, _ kmsg.Response, err error) {
		if err != nil {
			s.Loop.After(RetryBackoff, s.begin)
			return
		}
		s.all.sharing = true
	})
}

// enterWhenReady joins once the group has its start offsets.
func (s *sharer) enterWhenReady() {
	if !s.all.sharing {
		s.Loop.After(sharerBeat, s.enterWhenReady)
		return
	}
	s.heartbeats.enter()
}

// owned is empty: members of a share group do not report their partitions.
func (s *sharer) owned() []coordlog.Unit { return nil }

func (s *sharer) onInterval() {}

func (s *sharer) disown() { s.assigned = nil }

// onHeartbeat fetches the assigned partitions from their leaders.
func (s *sharer) onHeartbeat(_ scheduler.Instant, resp heartbeatResponse, _ bool) {
	if resp.assigns {
		s.assigned = nil
		for _, u := range resp.assignment {
			s.assigned = append(s.assigned, u.Index)
		}
	}
	for _, index := range s.assigned {
		if int(index) >= len(s.topic.partitions) {
			continue // an operator has added it
		}
		if p := s.topic.partitions[index]; p.Leader > 0 {
			s.session(p.Leader).poll()
		} else {
			s.refresh()
		}
	}
}

func (s *sharer) session(broker int32) *shareSession {
	for len(s.sessions) <= int(broker) {
		s.sessions = append(s.sessions, nil)
	}
	if s.sessions[broker] == nil {
		s.sessions[broker] = &shareSession{sharer: s, id: s.heartbeats.id, broker: broker}
	}
	return s.sessions[broker]
}

// verify asks, at the end, how far the group has come.
func (s *sharer) verify() {
	g := kmsg.NewDescribeShareGroupOffsetsRequestGroup()
	g.GroupID = schedule.ShareGroup
	req := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	req.Version, req.Groups = 1, append(req.Groups, g)
	s.admin.call(req, func(resp kmsg.Response) int16 {
		return resp.(*kmsg.DescribeShareGroupOffsetsResponse).Groups[0].ErrorCode
	}, func(_ exchange, resp kmsg.Response, err error) {
		if err == nil {
			s.verified = s.missing(&resp.(*kmsg.DescribeShareGroupOffsetsResponse).Groups[0])
		}
		s.Loop.After(500*time.Millisecond, s.verify)
	})
}

// missing says which partition the group has not finished, by its offsets.
func (s *sharer) missing(g *kmsg.DescribeShareGroupOffsetsResponseGroup) string {
	told := map[int32]kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{}
	for _, t := range g.Topics {
		for _, p := range t.Partitions {
			told[p.Partition] = p
		}
	}
	history := s.all.shares
	for i, part := range s.topic.partitions {
		switch p, known := told[part.ID.Index]; {
		case known && p.Lag == 0, history != nil && history.IsExcused(i):
		case !known:
			return fmt.Sprintf("the share group has no state for %s", part.ID)
		case history == nil || !history.IsLost(i, p.StartOffset) && !history.IsLost(i, p.StartOffset-1):
			return fmt.Sprintf("%s has start offset %d and lag %d for the share group", part.ID, p.StartOffset, p.Lag)
		}
	}
	return ""
}

// sharesUnsettled says what the share group still waits for: every record was delivered, and every one is done.
func (a *Clients) sharesUnsettled() string {
	if len(a.sharers) == 0 || !a.hasShareVersion(a.cluster.NewestImage()) {
		return ""
	}
	first := a.sharers[0]
	for i, p := range first.topic.partitions {
		leader := a.cluster.Leader(p.ID)
		if leader == nil || !leader.Up() {
			return p.ID.String() + " has no leader"
		}
		log := leader.Broker.Replicas().Partition(p.ID)
		if a.shares == nil {
			continue
		}
		if a.shares.IsExcused(i) {
			continue
		}
		if offset := a.shares.Missing(i, log.Log().LogStartOffset(), log.HighWatermark()); offset >= 0 {
			return fmt.Sprintf("%s@%d is not finished, and no member of the share group holds it", p.ID, offset)
		}
		if !a.schedule.Options.HasDeadLetters() {
			continue
		}
		a.checks.Compare(judge.I20)
		if offset := a.shares.Unwritten(i, log.Log().LogStartOffset(), log.HighWatermark()); offset >= 0 {
			return fmt.Sprintf("the share group archived %s@%d, which has no dead letter", p.ID, offset)
		}
	}
	return first.verified
}
