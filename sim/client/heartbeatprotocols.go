package client

import (
	"time"

	"github.com/lockstep/lockstep/sim/internal/coordlog"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumerProtocol is ConsumerGroupHeartbeat (KIP-848).
type consumerProtocol struct {
	topics    []string // not nil
	regex     *string  // nil: the member never subscribes by one
	assignor  *string
	rebalance time.Duration
}

func (p *consumerProtocol) request(h heartbeat) kmsg.Request {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.MemberEpoch = 1, h.group, h.member, h.epoch
	if req.InstanceID = h.instance; h.epoch < 0 {
		return req
	}
	if h.full {
		req.RebalanceTimeoutMillis = int32(p.rebalance.Milliseconds())
		req.SubscribedTopicNames, req.SubscribedTopicRegex = p.topics, p.regex
		req.ServerAssignor = p.assignor
	}
	req.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, t := range byName(h.owned, coordlog.Active) {
		req.Topics = append(req.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{
			TopicID: [16]byte([]byte(t.SubtopologyID)), Partitions: t.Partitions,
		})
	}
	return req
}

func (p *consumerProtocol) response(msg kmsg.Response) heartbeatResponse {
	r := msg.(*kmsg.ConsumerGroupHeartbeatResponse)
	resp := heartbeatResponse{code: r.ErrorCode, epoch: r.MemberEpoch, assigns: r.Assignment != nil}
	if resp.assigns {
		for _, t := range r.Assignment.Topics {
			resp.add(coordlog.Active, string(t.TopicID[:]), t.Partitions)
		}
	}
	return resp
}

// shareProtocol is ShareGroupHeartbeat (KIP-932).
type shareProtocol struct {
	topics []string
}

func (p *shareProtocol) request(h heartbeat) kmsg.Request {
	req := kmsg.NewPtrShareGroupHeartbeatRequest()
	req.Version, req.GroupID, req.MemberID, req.MemberEpoch = 1, h.group, h.member, h.epoch
	if h.full {
		req.SubscribedTopicNames = p.topics
	}
	return req
}

func (p *shareProtocol) response(msg kmsg.Response) heartbeatResponse {
	r := msg.(*kmsg.ShareGroupHeartbeatResponse)
	resp := heartbeatResponse{code: r.ErrorCode, epoch: r.MemberEpoch, assigns: r.Assignment != nil}
	if resp.assigns {
		for _, t := range r.Assignment.TopicPartitions {
			resp.add(coordlog.Active, string(t.TopicID[:]), t.Partitions)
		}
	}
	return resp
}

// streamsProtocol is StreamsGroupHeartbeat (KIP-1071).
type streamsProtocol struct {
	process       string
	subtopologies []subtopology
	endpoint      *userEndpoint // of a member with state, which then also reports its offsets
	endpointEpoch int32
	rebalance     time.Duration
}

type (
	subtopology  = kmsg.StreamsGroupHeartbeatRequestTopologySubtopology
	userEndpoint = kmsg.StreamsGroupHeartbeatRequestUserEndpoint
)

func (p *streamsProtocol) request(h heartbeat) kmsg.Request {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Version, req.Group, req.MemberID, req.MemberEpoch = 1, h.group, h.member, h.epoch
	req.InstanceID, req.EndpointInformationEpoch = h.instance, p.endpointEpoch
	req.ActiveTasks = byName(h.owned, coordlog.Active)
	req.StandbyTasks = byName(h.owned, coordlog.Standby)
	req.WarmupTasks = byName(h.owned, coordlog.Warmup)
	if h.epoch == 0 {
		req.RebalanceTimeoutMillis = int32(p.rebalance.Milliseconds())
		req.ProcessID, req.UserEndpoint = &p.process, p.endpoint
		req.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: p.subtopologies}
	}
	if p.endpoint != nil {
		for _, u := range h.owned {
			restored := kmsg.TaskOffset{SubtopologyID: u.Name, Partition: u.Index, Offset: int64(h.epoch)}
			req.TaskOffsets = append(req.TaskOffsets, restored)
		}
	}
	return req
}

func (p *streamsProtocol) response(msg kmsg.Response) heartbeatResponse {
	r := msg.(*kmsg.StreamsGroupHeartbeatResponse)
	p.endpointEpoch = r.EndpointInformationEpoch
	resp := heartbeatResponse{code: r.ErrorCode, epoch: r.MemberEpoch, assigns: r.ActiveTasks != nil}
	for role, tasks := range [][]kmsg.TaskIDs{r.ActiveTasks, r.StandbyTasks, r.WarmupTasks} {
		for _, t := range tasks {
			resp.add(coordlog.Role(role), string([]byte(t.SubtopologyID)), t.Partitions)
		}
	}
	return resp
}

func (r *heartbeatResponse) add(role coordlog.Role, name string, indexes []int32) {
	for _, index := range indexes {
		r.assignment = append(r.assignment, coordlog.Unit{Role: role, Name: name, Index: index})
	}
}

// byName groups the units of a role by topic or subtopology. The result is not nil.
func byName(units []coordlog.Unit, role coordlog.Role) []kmsg.TaskIDs {
	groups := []kmsg.TaskIDs{}
	for _, u := range units {
		if u.Role != role {
			continue
		}
		if n := len(groups); n == 0 || groups[n-1].SubtopologyID != u.Name {
			groups = append(groups, kmsg.TaskIDs{SubtopologyID: u.Name})
		}
		last := &groups[len(groups)-1]
		last.Partitions = append(last.Partitions, u.Index)
	}
	return groups
}
